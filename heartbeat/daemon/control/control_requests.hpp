// Dispatches each request of the control socket to the code that answers it.
//
// It runs on the event loop's thread and never blocks. Control has checked the caller's permission
// before, and handles `events` itself.
#pragma once

#include "heartbeat/daemon/clients/guard_client.hpp"
#include "heartbeat/daemon/control/finding_exchange.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/reply.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <functional>
#include <string>
#include <utility>

namespace inquest::daemon {

class ControlRequests {
 public:
    ControlRequests(MemberId self, const Node& node, Membership& membership, GuardClient& guard,
                    Journal& journal, FindingExchange& findings,
                    std::function<ReplyContext()> context)
        : self_(self),
          node_(node),
          membership_(membership),
          guard_(guard),
          journal_(journal),
          findings_(findings),
          context_(std::move(context)) {}

    Reply reply(const wire::Request& request);

 private:
    std::string find_domain(const std::string& name);
    std::string override_veto(const std::string& name, const std::string& user);

    MemberId self_;
    const Node& node_;
    Membership& membership_;
    GuardClient& guard_;
    Journal& journal_;
    FindingExchange& findings_;
    std::function<ReplyContext()> context_;
};

}  // namespace inquest::daemon

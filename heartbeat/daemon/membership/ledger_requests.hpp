// Serves the control requests that concern the ledger: changes, tokens, backups and quorum
// recovery.
//
// A change is only submitted. The reply holds the request's id, and the client polls for the
// outcome.
#pragma once

#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/reply.hpp"
#include "heartbeat/daemon/membership/agreement_runner.hpp"
#include "heartbeat/daemon/membership/ledger_replies.hpp"
#include "heartbeat/wire/local/control.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <filesystem>
#include <functional>
#include <string>
#include <utility>

namespace inquest::daemon {

class LedgerRequests {
 public:
    /// The guard's description of a local VM; nullptr if it is not known.
    using FindDomain = std::function<const wire::VmLookupResult*(const std::string&)>;

    /// `exit_soon` must end the process after the reply has been sent.
    LedgerRequests(const Identity& identity, std::filesystem::path state, Journal& journal,
                   FindDomain find_domain, std::function<void()> exit_soon)
        : identity_(identity),
          state_(std::move(state)),
          journal_(journal),
          find_domain_(std::move(find_domain)),
          exit_soon_(std::move(exit_soon)) {}

    /// `runner` may be null only if `known.runner` is.
    Reply reply(const wire::Request& request, const LedgerContext& known, AgreementRunner* runner);

 private:
    std::string ask(const wire::Request& request, AgreementRunner& runner);
    std::string recover(const wire::RecoveryOrder& order, const LedgerContext& known);

    Identity identity_;
    std::filesystem::path state_;
    Journal& journal_;
    FindDomain find_domain_;
    std::function<void()> exit_soon_;
    VmDefinition last_definition_;  ///< `vm guard` asks once for each of its parts
};

}  // namespace inquest::daemon

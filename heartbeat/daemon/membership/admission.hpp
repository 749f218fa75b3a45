// Gets this node admitted by the cluster: it redeems the invitation, registers each boot, and
// commits the node's self-fencing terms.
//
// The caller must keep the terms current, call submit_next() after each wake of the ledger, and
// pass on every answer. At most one request of each kind is open. A final refusal sets error(), and
// the node asks no more.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/agreement/self_reports.hpp"
#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/ledger_port.hpp"
#include "heartbeat/wire/bus/join_token.hpp"

#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace inquest::daemon {

class Admission {
 public:
    /// `secret` is that of the invitation, if the node has yet to join. `on_joined` is called once
    /// the cluster has accepted it.
    Admission(LedgerPort& port, Journal& journal, std::optional<wire::Secret> secret,
              std::function<void()> on_joined)
        : port_(port), journal_(journal), secret_(secret), on_joined_(std::move(on_joined)) {}

    void set_self_fencing(const std::optional<Watchdog>& watchdog, RunningVms guests) {
        watchdog_ = watchdog;
        guests_ = guests;
    }
    void set_enforcement(bool enforces_lease, bool may_have_watchdog) {
        enforces_lease_ = enforces_lease;
        may_have_watchdog_ = may_have_watchdog;
    }
    void submit_next();
    void take(const agreement::Answered& answered);
    /// Logs why this node cannot take part, and stops its requests until the daemon restarts.
    void fail(std::string why);

    agreement::OwnStatus own_status() const;
    RunningVms guests() const { return guests_; }
    /// Why this node is not admitted, for good or so far.
    const std::optional<std::string>& error() const { return error_ ? error_ : not_accepted_; }
    /// Why the cluster has refused the invitation; `none` if it has not.
    EntryRefusal refused_invitation() const { return refused_invitation_; }

 private:
    void wait_for_former_machine(bool waits);

    LedgerPort& port_;
    Journal& journal_;
    std::optional<wire::Secret> secret_;
    std::function<void()> on_joined_;
    std::optional<Watchdog> watchdog_;
    RunningVms guests_ = RunningVms::unknown;
    bool enforces_lease_ = true;
    bool may_have_watchdog_ = false;
    std::optional<RequestId> join_request_;
    std::optional<RequestId> boot_request_;
    Instant retry_boot_at_{};
    std::optional<std::string> error_;
    std::optional<std::string> not_accepted_;  ///< why this boot has to wait
    EntryRefusal refused_invitation_ = EntryRefusal::none;
};

}  // namespace inquest::daemon

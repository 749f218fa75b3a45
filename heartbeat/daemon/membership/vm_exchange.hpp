// Exchanges the state of the VMs with the other members, and turns the guard's reports into ledger
// requests.
//
// The caller must pass on each report of this node's guard and each VM message of a peer, and call
// report_missing_guard() once a second. view() then holds every member's latest report.
#pragma once

#include "heartbeat/bus/carrier.hpp"
#include "heartbeat/daemon/membership/ledger_port.hpp"
#include "heartbeat/fencing/unfencing.hpp"
#include "heartbeat/guests/backlog.hpp"
#include "heartbeat/guests/report_filter.hpp"
#include "heartbeat/guests/uplinks.hpp"
#include "heartbeat/guests/vm_reports.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace inquest::daemon {

/// The newest reports of this node's guard.
struct GuardReports {
    std::optional<wire::GuardStatus> status;  ///< nothing: there is no trusted guard
    const wire::Preflight* preflight = nullptr;
    bool is_leased = false;                    ///< VMs may run here
    const guests::Uplinks* uplinks = nullptr;  ///< never null beside a status
};

class VmExchange {
 public:
    explicit VmExchange(LedgerPort& port);

    void take(GuardReports guard, const fencing::Unfencing& access);
    /// Returns true if the message holds a question or an answer for this node's guard.
    [[nodiscard]] bool take(const bus::Message& message);
    void propose(const wire::DefinitionProposal& proposal);
    /// Submits the ledger requests that are due.
    void submit_requests() { reports_.submit_pending(port_.state()); }
    void report_missing_guard();
    void forget_removed() { vm_view_.update_from(port_.state()); }

    /// Call it for every request of this node, before the ledger sees it.
    void track_adoption(RequestId request, const ClusterEntry::Body& body);
    /// True while a request that would make this node the owner of a running VM may still commit.
    bool may_adopt() const;

    const guests::VmReports& reports() const { return reports_; }
    const guests::VmView& view() const { return vm_view_; }

 private:
    void publish(const wire::DiskReport& disks);

    LedgerPort& port_;
    guests::VmReports reports_;
    guests::ReportFilter filter_;
    guests::Backlog backlog_;
    guests::VmView vm_view_;
    std::vector<RequestId> adoptions_;
    Instant guard_heard_at_{};
};

}  // namespace inquest::daemon

// Chooses the owners of VMs. Each member sends its free resources (ResourceReport) to all others,
// so that a new coordinator can place a VM at once; the coordinator then asks heartbeat/placement.
//
// The caller reports every applied entry. The class thereby knows whether a fenced member has
// learnt which VMs it has lost.
#pragma once

#include "heartbeat/agreement/departures.hpp"
#include "heartbeat/agreement/followers.hpp"
#include "heartbeat/agreement/host_reports.hpp"
#include "heartbeat/agreement/progress_reporter.hpp"
#include "heartbeat/placement/cluster_stop.hpp"
#include "heartbeat/placement/platform_order.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::agreement {

class VmOwnership {
 public:
    explicit VmOwnership(std::uint64_t index) : changed_at_(index) {}

    void take(const placement::HypervisorStatus& seen, Instant now);
    void take(MemberId from, const ResourceReport& report, Instant now) {
        reports_.take(from, report, now);
    }
    void take(MemberId from, const FindingReport& report) { reports_.take(from, report); }
    void report_if_due(Step& step, const ProgressReporter& reporter);
    Instant next_deadline() const { return hypervisor_ ? report_due_ : never; }
    /// True while this node's heartbeats must say so (placement/stranded.hpp).
    bool is_stranded(Instant now) const { return now < stranded_until_; }

    void on_applied(const ClusterState& state, const ClusterEntry& entry);
    void on_snapshot(const ClusterState& state) { changed_at_ = state.index; }
    void forget_removed(const ClusterState& state) { reports_.update_from(state); }

    /// The newest report of each host, this one included. A host that cannot work with the
    /// coordinator counts as silent: it could not take over a VM that migrates to it.
    placement::Hosts hosts(const Replica& replica) const;
    /// The coordinator's next stop and assignment, and its next automatic move or fencing.
    std::vector<ClusterEntry::Body> due(const Replica& replica);
    /// False while a member has not applied the receipt or storage fence that revoked its VMs. An
    /// acquittal would give it leases while its own state still names it as their owner.
    bool has_applied_revocations(const Replica& replica, const Followers& followers,
                                 MemberId member) const;

 private:
    std::optional<Instant> silent_since(const Replica& replica, MemberId member) const;
    std::optional<VmAssigned> next_assignment(const Replica& replica, const placement::Hosts& all);
    std::optional<ClusterEntry::Body> next_recovery(const Replica& replica,
                                                    const placement::Hosts& all);

    /// Since when this coordinator has seen a VM wait for `--after`, by its uuid and its epoch.
    std::map<std::pair<VmUuid, std::uint64_t>, Instant> order_waits_;
    /// The same for a guest that nobody reaches, and that cannot migrate.
    std::map<std::pair<VmUuid, std::uint64_t>, Instant> restart_waits_;
    placement::TurnWatch turns_;
    placement::ClusterStop cluster_stop_;
    Instant recovery_planned_{};
    Instant recovery_due_{};
    std::optional<placement::HypervisorStatus> hypervisor_;
    Instant hypervisor_updated_{};
    Instant report_due_{};
    Instant stranded_until_{};
    bool had_coordinator_ = true;
    HostReports reports_;
    Departures departures_;
    std::uint64_t changed_at_;  ///< the last entry that may have taken a VM away, or a later one
};

}  // namespace inquest::agreement

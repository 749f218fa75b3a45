// Forwards the guard's status: each second to all members, for display and placement; and as ledger
// entries, which it proposes until they are committed.
#pragma once

#include "heartbeat/agreement/request.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/definition_proposals.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/wire/bus/hypervisor_report.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace inquest::guests {

class VmReports {
 public:
    using Requests = LedgerRequests;

    VmReports(ThisBoot here, Requests requests)
        : here_(here), requests_(std::move(requests)), proposals_(here) {}

    /// nullopt: no guard is connected.
    void take(const std::optional<wire::GuardStatus>& guard_status);
    void propose(const wire::DefinitionProposal& proposal) { proposals_.take(proposal); }
    /// Submits the entries that the state does not show yet. Call it whenever the state or the
    /// guard's status may have changed.
    void submit_pending(const ClusterState& state);
    /// Proposes the guests' start order, and how far they have come. Call it after take().
    void submit_progress(const ClusterState& state, Instant now);

    /// Call it once a second. Marks the VMs whose disks can change while no guard looks.
    void watch_guard(const ClusterState& state);

    /// While the machine shuts down, requests a move for each of its VMs.
    void evacuate(const ClusterState& state, const placement::Hosts& hosts, Instant now);

    /// The report for the other members.
    wire::HypervisorReport status() const;
    /// True if the guard knows its VMs, and has none that this boot does not own. A guard with an
    /// older DesiredState still lists a lost VM, whether it runs or not.
    bool has_only_own_vms(const ClusterState& state) const;
    /// Tells the guard which failure reports are handled. A VM whose failed start was reported by
    /// an earlier guard must stop: that report may still commit, and would end a new guest.
    void acknowledge_failures(wire::DesiredState& desired) const;

 private:
    bool is_waiting(RequestId request) const;
    void submit_shutdown(const ClusterState& state);
    void submit_claims(const ClusterState& state);
    void submit_unwatched(const ClusterState& state);
    void submit_awaited_nodes(const ClusterState& state);
    void submit_releases(const ClusterState& state);
    void submit_failed_moves(const ClusterState& state);
    void submit_handovers(const ClusterState& state);
    void submit_failure(const ClusterState& state);
    void submit_unguards_done(const ClusterState& state);
    void submit_startups(const ClusterState& state);
    void settle_failure();

    ThisBoot here_;
    Requests requests_;
    DefinitionProposals proposals_;
    std::optional<wire::GuardStatus> guard_status_;
    std::map<VmUuid, RequestId> claiming_;
    std::map<VmUuid, RequestId> releasing_;  ///< the pending requests, as are the next seven
    std::map<VmUuid, RequestId> evacuating_;
    std::map<VmUuid, RequestId> marking_;
    std::map<VmUuid, RequestId> ending_moves_;
    std::map<VmUuid, RequestId> handing_over_;
    std::map<VmUuid, RequestId> progressing_;
    std::map<VmUuid, RequestId> changing_startups_;
    std::map<std::uint64_t, RequestId> finishing_unguards_;  ///< by UnguardedVm::index
    std::optional<Instant> shuts_down_since_;
    bool shuts_down_ = false;     ///< by the last guard, which ends before this daemon
    bool had_no_guests_ = false;  ///< by the last guard; none starts without one
    std::set<std::pair<VmUuid, std::uint64_t>> not_running_;  ///< the same, with their epochs
    int silent_seconds_ = 0;  ///< of the guard; a stall of this daemon counts as one
    std::optional<RequestId> announcing_;
    std::optional<RequestId> resuming_;
    struct Failure {
        std::uint32_t number = 0;
        RequestId request;
        VmFailed entry;
    };
    std::optional<Failure> failing_;  ///< one at a time, so that none is committed twice
    std::uint32_t failures_acked_ = 0;
    std::map<VmUuid, std::uint64_t> orphaned_failures_;  ///< their epochs; the guard has left
};

}  // namespace inquest::guests

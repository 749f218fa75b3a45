// Summarises a guarded VM as one state word and one reason, from the ledger and the members'
// reports, and explains it as a tree. Pure, and the same on every node.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/explanation.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/placement/recovery.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::guests {

/// All that is known of the VMs at one instant.
struct VmOverview {
    const ClusterState& state;
    const VmView& view;
    placement::Hosts hosts;  ///< that may have room
    placement::Scheduler scheduler;
    std::vector<placement::WaitingVm> waiting;  ///< for a node, and why
    Instant now{};
    /// This node has a coordinator, and its lease shows that it is heard. Else `state` may be old.
    bool is_in_quorum = true;
    bool is_behind = false;  ///< the coordinator has committed entries that `state` lacks
    std::vector<placement::Trouble> troubles{};
    std::set<MemberId> silent{};  ///< no node hears them, so their last reports may be untrue
};
VmOverview overview_of(const ClusterState& state, const VmView& view, placement::Hosts hosts,
                       Instant now, std::int64_t wall_seconds);

struct VmSummary {
    /// `starting running paused stopping failed vetoed unknown` as its owner says it; `stopped` and
    /// `waiting` where it has none, `failed` where it waits for a person; `unknown` where its owner
    /// is silent, and where this node's ledger may be old, unless a node reports the guest as
    /// present.
    std::string_view state;
    std::string why;      ///< what it waits for, or what is wrong; empty: nothing
    std::string storage;  ///< which disk of it does not answer
    /// With `unknown`: the age of the last report that the guest was there.
    std::optional<Duration> since_seen{};
    wire::VmReason reason = wire::VmReason::other;
    bool is_storage_full = false;
    /// The member that has the guest under `later_epoch`, which this node's ledger has not reached.
    MemberId later_owner = no_member_id;
    std::uint64_t later_epoch = 0;
};

VmSummary summary_of(const VmOverview& overview, const GuardedVm& vm);

/// Its start waits for other VMs, by `--after` or by the platform's order.
bool awaits_order(const VmOverview& overview, const GuardedVm& vm);

/// As placement::describe(), with the node's own words where it is not ready.
std::string obstacle_text(const VmOverview& overview, const GuardedVm& vm,
                          const AgreedMember& member, const placement::Obstacle& obstacle);

/// The most serious obstacle of each host but its owner. Those that are closest to fitting come
/// first.
std::string obstacles_of_hosts(const VmOverview& overview, const GuardedVm& vm);

/// The members that automatic placement could choose for it now.
std::vector<MemberId> fitting_members(const VmOverview& overview, const GuardedVm& vm);

Explanation explain_vm(const VmOverview& overview, const GuardedVm& vm);

}  // namespace inquest::guests

// How a guarded VM stands, in one word and one sentence, from what is agreed and what the members
// say of their guests; and why, as a tree. Pure, and the same on every node.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_planning.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/explanation.hpp"
#include "heartbeat/guests/vm_view.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::guests {

/// The `trouble` of a node without a working guard.
inline constexpr const char* guard_absent = "inquest-guardd does not run";
inline constexpr const char* guard_silent = "inquest-guardd does not answer";

/// All that is known of guests at one instant.
struct VmPicture {
    const ClusterState& state;
    const VmView& view;
    std::vector<VmHost> hosts;       ///< that may have room
    std::vector<WaitingVm> waiting;  ///< for a node, and why
    Instant now{};
    /// This node has a coordinator, and its lease shows that it is heard. Else `state` may be old.
    bool is_in_quorum = true;
};
VmPicture picture_of(const ClusterState& state, const VmView& view, std::vector<VmHost> hosts,
                     Instant now, std::int64_t wall_seconds);

struct VmStanding {
    /// `starting running paused stopping failed vetoed` as its owner says it; `stopped` and
    /// `waiting` where it has none, `failed` where it waits for a person; `unknown` where its owner
    /// is silent, and where this node's ledger may be old, unless a node reports the guest as
    /// present.
    std::string_view state;
    std::string why;      ///< what it waits for, or what is wrong; empty: nothing
    std::string storage;  ///< which disk of it does not answer
};

VmStanding standing_of(const VmPicture& picture, const GuardedVm& vm);

/// The members that could take it now, by what is agreed and what they say.
std::vector<MemberId> fitting_members(const VmPicture& picture, const GuardedVm& vm);

Explanation explain_vm(const VmPicture& picture, const GuardedVm& vm);

}  // namespace inquest::guests

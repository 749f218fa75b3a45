// How a guarded VM stands, in one word and one sentence, from what is agreed and what the members
// say of their guests; and why, as a tree. Pure, and the same on every node.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/guest_planning.hpp"
#include "heartbeat/core/cluster/guest_state.hpp"
#include "heartbeat/core/settings/explanation.hpp"
#include "heartbeat/guests/guest_view.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::guests {

/// All that is known of guests at one instant.
struct GuestPicture {
    const ClusterState& state;
    const GuestView& view;
    std::vector<GuestHost> hosts;       ///< that may have room
    std::vector<WaitingGuest> waiting;  ///< for a node, and why
    Instant now{};
};
GuestPicture picture_of(const ClusterState& state, const GuestView& view,
                        std::vector<GuestHost> hosts, Instant now, std::int64_t wall_seconds);

struct GuestStanding {
    /// `starting running paused stopping failed vetoed` as its owner says it; `stopped` and
    /// `waiting` where it has none, `failed` where it waits for a person; `unknown` where its owner
    /// is silent.
    std::string_view state;
    std::string why;      ///< what it waits for, or what is wrong; empty: nothing
    std::string storage;  ///< which disk of it does not answer
};

GuestStanding standing_of(const GuestPicture& picture, const GuardedVm& vm);

/// The members that could take it now, by what is agreed and what they say.
std::vector<MemberId> fitting_members(const GuestPicture& picture, const GuardedVm& vm);

Explanation explain_guest(const GuestPicture& picture, const GuardedVm& vm);

/// "auto", "stop", "pause", "keep-running".
std::string_view word(OnIsolation what);

}  // namespace inquest::guests

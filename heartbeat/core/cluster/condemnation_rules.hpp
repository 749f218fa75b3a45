// When the sentences about condemnations are accepted, and what they make of the state. Each takes
// a state that it may spoil where it refuses (cluster_rules.hpp works on a copy).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// Of a member's newest boot: in an armed cluster, by a majority of the voters as witnesses; or by
/// a person's wish, where a device can switch it off.
EntryRefusal condemn(ClusterState& state, const Condemned& condemned);
/// The others name the condemnation; one that names another, or none that stands, is refused.
/// Not while a device may be at work, or has done its work: from when an attempt begins to when
/// each device of it has answered, and one of them that it failed.
EntryRefusal acquit(ClusterState& state, const Acquitted& acquitted);
EntryRefusal confirm_off(ClusterState& state, const ConfirmedOff& confirmed);
/// Until something was done because of it: nothing is yet that could not wait for another proof.
EntryRefusal withdraw_word(ClusterState& state, const WordWithdrawn& withdrawn);
EntryRefusal lift_hold(ClusterState& state, const HoldLifted& lifted);
/// Not against a person who has released the node, or wants it off.
EntryRefusal set_hold(ClusterState& state, const HoldSet& set);
/// Only where the incarnation's self-fencing times say when it resets itself, and that this can be
/// trusted; a hold keeps nobody from it, since nothing is switched off by it.
EntryRefusal self_fence_elapsed(ClusterState& state, const SelfFenceElapsed& elapsed);
/// Not of who is to be switched off by a person's wish.
EntryRefusal declare_no_vms(ClusterState& state, const NoVmsDeclared& declared);

}  // namespace inquest

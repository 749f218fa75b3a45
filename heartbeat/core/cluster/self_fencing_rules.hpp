// When a node's self-fencing times are accepted, and what a change of the cluster's timings makes
// of them. Each takes a state that it may spoil where it refuses (cluster_rules.hpp works on a
// copy).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <optional>

namespace inquest {

/// Of a member's newest boot, under the timings of now, and not while it is condemned: somebody
/// may be waiting by what it said before.
EntryRefusal set_self_fencing(ClusterState& state, const SelfFencingSet& set);

/// A longer lease than its self-fencing times say holds as soon as a node learns that it was agreed
/// on.
void lengthen_self_fencing(ClusterState& state);

/// Of a member's newest boot, for the last `arm` or `disarm`, and not while it is condemned: the
/// coordinator may be waiting for its reset.
EntryRefusal set_enforcement(ClusterState& state, const EnforcementSet& set);

/// The entry in hand arms or disarms the cluster. A node may begin to enforce before it commits
/// that, so no earlier report of having stopped is valid any more.
void follow_arming(ClusterState& state);

/// May a guest start on this boot of the member, as far as self-fencing times go: has it committed
/// what it goes by, with the very watchdog that is open? Self-fencing times alone say nothing: that
/// watchdog may be closed. A boot that has committed not to enforce its lease needs no watchdog.
bool may_run_vms(const AgreedMember& member, Incarnation incarnation,
                 const std::optional<Watchdog>& open);

}  // namespace inquest

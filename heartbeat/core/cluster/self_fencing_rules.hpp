// The rules for a node's self-fencing times, and for the effect of new cluster timings on them. A
// refusal may leave the state half changed, so the caller passes a copy (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <optional>

namespace inquest {

/// Accepted for a member's newest boot, under the current timings. Refused while it is condemned:
/// the coordinator may be waiting by its earlier times.
EntryRefusal set_self_fencing(ClusterState& state, const SelfFencingSet& set);

/// A node uses a longer lease as soon as it learns of the commit, so the recorded times grow with
/// it.
void lengthen_self_fencing(ClusterState& state);

/// Of a member's newest boot, for the last `arm` or `disarm`, and not while it is condemned: the
/// coordinator may be waiting for its reset.
EntryRefusal set_enforcement(ClusterState& state, const EnforcementSet& set);

/// Call it for an entry that arms or disarms the cluster. A node may begin to enforce before it
/// commits that, so no earlier report of having stopped is valid any more.
void follow_arming(ClusterState& state);

/// True if self-fencing allows a VM to start on this boot: it has committed its times, for the
/// watchdog that is open now. Times alone are not enough, since their watchdog may be closed. A
/// boot that has committed not to enforce its lease needs no watchdog.
bool may_run_vms(const AgreedMember& member, Incarnation incarnation,
                 const std::optional<Watchdog>& open);

/// The watchdog's part of the self-fencing wait.
Duration reset_wait(const SelfFencing& terms, Duration margin);

/// The silence after which a member that was seen to hang is condemned: its watchdog's real timeout
/// and a second. Nothing if a hang need not reset it by then, and below cluster level 4.
std::optional<Duration> hang_limit(const ClusterState& state, const AgreedMember& member);

/// The time from a node's last heartbeat until its self-fencing counts, if the other voters work.
Duration self_fence_time(const ClusterState& state, const SelfFencing& terms);

}  // namespace inquest

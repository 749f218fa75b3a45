// The entries that a member commits about itself: the secret of its invitation, its boot, its
// watchdog, whether it enforces its lease, and that it runs no VM once it is condemned.
//
// The caller submits next_self_report() as a request, and repeats that until it returns nothing.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/node/running_vms.hpp"

#include <cstdint>
#include <optional>

namespace inquest::agreement {

/// What this daemon knows of its own node.
struct OwnStatus {
    MemberId self;
    Incarnation incarnation;
    std::uint32_t boot_tag = 0;
    std::optional<SecretDigest> invitation;  ///< of its token's secret, until it has joined
    std::optional<Watchdog> watchdog{};      ///< open for the rest of this boot
    RunningVms guests = RunningVms::unknown;
    /// Every applied entry is on its disk. A report on its lease must hold after any crash.
    bool durable = false;
    MachineId machine{};  ///< that this node's state folder belongs to
    /// It stops its VMs without a lease, and the next daemon of this boot would too.
    bool enforces_lease = true;
    bool may_have_watchdog = false;  ///< its node.toml names one
};

/// Nothing if the state is complete, does not list this node, or awaits a secret that it lacks.
std::optional<ClusterEntry::Body> next_self_report(const ClusterState& state, const OwnStatus& own);

/// Whether this boot enforces its lease from now on. It stops only after it has committed that. It
/// begins again only with over half of a lease left, or `arm` itself could stop its VMs. `state`
/// must hold all that the log had at the daemon's start.
bool shall_enforce_lease(const ClusterState& state, const OwnStatus& own, Duration lease_left);

}  // namespace inquest::agreement

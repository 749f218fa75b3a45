// What a member owes to the others as soon as they can hear it: the secret of its invitation, which
// boot this is, how it fences itself, whether it enforces its lease, and that it has no guests once
// it is condemned. It asks for it like for anything else, until the state shows it.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/node/running_vms.hpp"

#include <cstdint>
#include <optional>

namespace inquest::agreement {

/// A node as it is in this run.
struct Oneself {
    MemberId self;
    Incarnation incarnation;
    std::uint32_t boot_tag = 0;
    std::optional<SecretDigest> invitation;  ///< of the secret that it was given, until it joined
    std::optional<Watchdog> watchdog{};      ///< that is open, for the rest of this boot
    RunningVms guests = RunningVms::unknown;
    /// All that it has applied is on its disk. What it says of its lease must hold after any crash.
    bool durable = false;
    MachineId machine{};  ///< that this node's state folder belongs to
    /// It stops its VMs without a lease, and the next daemon of this boot would too.
    bool enforces_lease = true;
    bool may_have_watchdog = false;  ///< its node.toml names one
};

/// Nothing where the state shows all, or the node is no member as far as it knows; and where it is
/// invited and has no secret to show.
std::optional<ClusterEntry::Body> introduction(const ClusterState& state, const Oneself& oneself);

/// Whether this boot enforces its lease from now on. It stops only after it has committed that. It
/// begins again only with a lease, or `arm` itself would stop its VMs. `state` must hold all that
/// the log had at the daemon's start.
bool shall_enforce_lease(const ClusterState& state, const Oneself& oneself, bool has_lease);

}  // namespace inquest::agreement

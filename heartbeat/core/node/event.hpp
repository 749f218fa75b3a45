// Everything that can happen to the core. Events are arguments of Node::step and are not kept.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/core/detector/pulse_watch.hpp"
#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/core/node/ledger_told.hpp"
#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace inquest {

/// An authenticated beat arrived on `path`. `arrived` is the kernel's stamp, never later than now.
struct BeatHeard {
    const Beat& beat;
    PathId path;
    Instant arrived;
    bool retired_key = false;  ///< signed with another key than the one that signs now: no grant
};

/// The local half of a path (link, port, address) broke: evidence of nothing but ourselves.
struct LocalHalfBroken {
    PathId path;
    std::string_view reason;  ///< for a person: "eth1: no carrier"
};

/// The local half of a path is known to be good.
struct LocalHalfGood {
    PathId path;
};

/// The kernel dropped datagrams of this path, or more came than one tick takes.
struct Overrun {
    PathId path;
};

/// The deadline has come, and every socket has been drained. The only event that judges, and that
/// lets beats leave; `raw` was read together with `now`, before that.
struct Wake {
    Duration raw{};
};

/// The daemon is told to stop.
struct Leave {};

/// The cluster has another configuration from now on; this node beats and judges by it at once.
/// Pre: problems(cluster) has no error, this node is one of its members, and a path keeps its
/// number for as long as it exists: paths are only appended, or switched off.
struct Reconfigured {
    const ClusterConfig& cluster;
};

/// A watchdog is open from now on, and must be fed at least so often.
struct WatchdogOpened {
    Duration feed_interval{};  ///< > 0
    Duration reset_within{};   ///< of the last feed that a lease allowed
};

/// A peer's memory was read over RDMA on this path, and its pulse is authentic.
struct PulseSeen {
    MemberId member;
    PathId path;
    PulseCount count;
    Instant begun;  ///< when this node began to read
    PulseWaits waits{};
};

/// A peer's kernel has ended a connection over RDMA: the process that had it is gone. It says
/// nothing of guests, and changes no verdict; it is told to whoever asks why.
struct ConnectionClosed {
    MemberId member;
    PathId path;
    Instant when;
};

/// Whether guarded VMs run here, from whoever knows; until then it is unknown.
struct RunningVmsUpdate {
    RunningVms guests = RunningVms::unknown;
    /// Every one of them may go on without a lease: only a device's word proves this node off. Also
    /// while the node does not enforce its lease.
    bool outlive_lease = false;
};

/// Another member says over a disk that this very boot is condemned, by an entry that the ledger
/// here has not come to. Told again and again for as long as it stands there.
struct PoisonPillSeen {
    std::uint64_t condemnation = 0;  ///< its index
};

/// The previous daemon of this boot has held a lease. It comes before the first wake.
struct LeaseInherited {
    LeaseEnd end;
};

using Event = std::variant<BeatHeard, LocalHalfBroken, LocalHalfGood, Overrun, Wake, Leave,
                           Reconfigured, LedgerTold, WatchdogOpened, RunningVmsUpdate,
                           PoisonPillSeen, PulseSeen, ConnectionClosed, LeaseInherited>;

}  // namespace inquest

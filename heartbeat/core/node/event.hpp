// The inputs of Node::step. The node keeps no reference to an event.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/core/detector/pulse_watch.hpp"
#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/core/node/ledger_view.hpp"
#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/core/node/stopwatches.hpp"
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
    bool retired_key = false;  ///< not signed with the current key, so it gets no grant
};

/// The local side of a path (link, port, address) has failed. That is no evidence against a peer.
struct LocalSideBroken {
    PathId path;
    std::string_view reason;  ///< for display: "eth1: no carrier"
};

/// The local side of a path works.
struct LocalSideGood {
    PathId path;
};

/// The kernel dropped datagrams of this path, or more came than one tick takes.
struct Overrun {
    PathId path;
};

/// The deadline has come, and every socket has been drained. Only this event evaluates deadlines
/// and sends beats. `raw` was read together with `now`, before the drain.
struct Wake {
    Duration raw{};
};

/// The daemon is shutting down.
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

/// A peer's kernel has closed an RDMA connection, so its daemon is gone. That says nothing about
/// its VMs and changes no verdict; only `explain` shows it.
struct ConnectionClosed {
    MemberId member;
    PathId path;
    Instant when;
};

/// Reports whether guarded VMs run here. Until the first report that is unknown.
struct RunningVmsUpdate {
    RunningVms guests = RunningVms::unknown;
    /// All of them may keep running without a lease, because only a fence device can confirm this
    /// node off. Also true while the node does not enforce its lease.
    bool outlive_lease = false;
};

/// A poison pill on a shared disk says that this boot is condemned, by an entry that the local
/// ledger has not reached. The event repeats while the pill is there.
struct PoisonPillSeen {
    std::uint64_t condemnation = 0;  ///< its index
};

/// The previous daemon of this boot has held a lease, and has timed those of condemned nodes. It
/// comes before the first wake and the first view of the ledger.
struct LeaseInherited {
    LeaseEnd end;
    Stopwatches stopwatches{};
};

using Event = std::variant<BeatHeard, LocalSideBroken, LocalSideGood, Overrun, Wake, Leave,
                           Reconfigured, LedgerView, WatchdogOpened, RunningVmsUpdate,
                           PoisonPillSeen, PulseSeen, ConnectionClosed, LeaseInherited>;

}  // namespace inquest

// The times that the forecast cannot read from a setting or a probe.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>

namespace inquest::forecast {

/// A status query of a device that this node has not timed, nor any other with the same agent.
inline constexpr Duration usual_query = std::chrono::milliseconds(500);
/// A slower device is named as a cause.
inline constexpr Duration slow_query = std::chrono::seconds(1);
/// From the proof until the hypervisor has started the VM.
inline constexpr Duration start_time = std::chrono::milliseconds(500);
/// ext4 mounts a container's volume that was not unmounted after two waits of 21 s, or a bit more.
inline constexpr Duration multi_mount_wait = std::chrono::seconds(45);
/// Beside storage_timeout: the rounds until the VM's own disk is read, and the report of its node.
inline constexpr Duration storage_noticed_within = std::chrono::seconds(4);
/// The time for which an uplink must stay down, and the reports of two nodes.
inline constexpr Duration uplink_noticed_within = std::chrono::seconds(7);
/// The tries of a live migration that come before a restart.
inline constexpr Duration failed_migrations_take = std::chrono::seconds(20);
/// Beside --health-timeout: the interval of the checks, and the last one that fails.
inline constexpr Duration failed_check_noticed_within = std::chrono::seconds(7);

// Ceph at its default timers, counted from the fault (docs/reference/storage.md).

/// Ceph drops the watch of a dead client that nobody has blocked.
inline constexpr Duration rbd_watch_timeout = std::chrono::seconds(30);
/// The monitors answer again after the loss of one of them: fence_ceph shortens that election.
inline constexpr Duration ceph_election = std::chrono::seconds(2);
/// Placement groups serve again, unless a power-off lets Ceph know that the OSDs are dead.
inline constexpr Duration ceph_read_lease = std::chrono::seconds(17);
/// The monitors commit one map in this time (`paxos_propose_interval`).
inline constexpr Duration ceph_commit = std::chrono::seconds(1);
/// Counted from the cut: a commit each for the dead OSDs, their successors and the image's lock.
inline constexpr Duration ceph_takeover = 3 * ceph_commit;
/// After the end of a QEMU: a commit each for its watch and for the image's lock.
inline constexpr Duration ceph_eviction = 2 * ceph_commit;

}  // namespace inquest::forecast

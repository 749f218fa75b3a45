// The VMs that must shut down because another host does: it takes their lease or their disks along.
//
// That host announces it in its findings, and not in the ledger. So the announcement ends by itself
// with its cause, and a cluster that boots has nothing to undo.
#pragma once

#include "heartbeat/placement/host_report.hpp"

#include <map>
#include <string>

namespace inquest::placement {

/// A daemon that restarts is heard again within this time.
inline constexpr Duration restart_silence_max = std::chrono::seconds(15);

/// A host that reboots is back within this time.
inline constexpr Duration boot_time_max = std::chrono::minutes(10);

/// systemd has forced any shutdown by then.
inline constexpr Duration departure_time_max = std::chrono::minutes(30);

/// A witness reports only while it shuts down. Once it is back, that report would make it look
/// silent.
void forget_returned_witnesses(const ClusterState& state, Hosts& hosts);

/// The `number` of a finding `shuts_down` while its host does not know whether Ceph can spare it.
inline constexpr unsigned shutdown_awaits_count = 1;
/// That of a second such finding, while the host stops unguarded guests that need its peers' disks.
inline constexpr unsigned shutdown_stops_unguarded = 2;
/// That of the first again, while a reboot waits for the guests' disks to return with another host.
inline constexpr unsigned shutdown_awaits_disks = 3;
/// That of a further one, while a power-off keeps its vote for guests that wait for their disks.
inline constexpr unsigned shutdown_keeps_leases = 4;
/// That of a further one, if the shutdown is no reboot.
inline constexpr unsigned shutdown_powers_off = 5;
/// That of a further one, while a reboot is postponed. The other hosts may count on its vote.
inline constexpr unsigned shutdown_is_postponed = 6;
/// That of a further one, once a reboot has no time left to wait for other hosts.
inline constexpr unsigned shutdown_is_hurried = 7;

/// True if the host has a finding `shuts_down` with that number.
bool says_of_shutdown(const Host& host, unsigned number);

/// True if the host reboots, and may be expected back.
bool is_rebooting(const Host& host);

/// The host's first finding of that kind, or null.
const Finding* finding_of(const Host& host, Finding::Kind kind);

/// "the shutdown of n2 ends the cluster's quorum"; empty: it ends nothing.
std::string announcement_of(const ClusterState& state, const Host& host);

/// True if exactly half of the votes stay after that host's shutdown. They renew the leases, and
/// commit nothing.
bool leaves_half(const ClusterState& state, const Hosts& hosts, const Host& host);

/// True while a member that shuts down cannot tell yet what ends with it.
bool is_undecided(const ClusterState& state, const Hosts& hosts, MemberId member);

/// Each with the host that has announced it. Their owners shut them down and release them, and no
/// node takes them.
std::map<VmUuid, MemberId> vms_going_down(const ClusterState& state, const Hosts& hosts);

}  // namespace inquest::placement

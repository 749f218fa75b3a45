// What a host reports so that other members can place VMs on it: its free resources, and the
// findings of its preflight check, in which the guard examines each VM's prerequisites.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/host_memory.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::placement {

/// One result of a host's preflight check, and the VMs that it concerns.
struct Finding {
    enum class Kind : std::uint8_t {
        missing,         ///< a start would fail cleanly: a bridge, a disk or a secret is not there
        wrong_disk,      ///< a name of the VM leads to another disk here
        no_answer,       ///< the check hangs, or a disk fails
        backing_off,     ///< a start has just failed here, and the next try waits
        huge_pages,      ///< the VM takes its memory from the pool of pages of `number` KiB
        preflight_done,  ///< the VM moves here, and these findings are newer than that move
        needs_restart,   ///< the VM runs here, and cannot migrate live
        no_connection,   ///< the hypervisor cannot connect to that of the member `number`
        // A fault of a storage or a link. Its name is the first `number` bytes of the text.
        storage_doubtful,  ///< these three are the states of wire::DiskFault
        storage_failed,
        storage_hung,
        no_uplink,
        // What this host has, of the things that the VM's owner reports as lost.
        storage_readable,  ///< a text names one of its storages to which guests write here
        has_uplink,        ///< the text names the link
        // For the VMs that start after this one.
        is_running,  ///< for at least `number` seconds
        is_healthy,
        unreachable,  ///< the VM runs here, and none of its cards leads out
        /// As storage_failed or storage_hung, of a VM that has not begun here.
        storage_unreadable,
        /// Corosync or Ceph cannot spare the member `number`. With the number 0 this host cannot
        /// tell.
        needs_member,
        // What a host says while its machine shuts down (going_down.hpp).
        shuts_down,      ///< `number` is 1 while it does not know yet whether Ceph can spare it
        ends_quorum,     ///< the voters that stay are no quorum
        ends_storage,    ///< the VMs lose their disks with it; the text names the part of Ceph
        runs_unguarded,  ///< these VMs run here, and are not guarded; from level 5 on
        // As in wire::VmService; from level 5 on.
        awaits_start_turn,
        has_job,
        uplink_doubtful,  ///< it fails, and does not count as lost yet; from level 5 on
        uplink_unproven,  ///< a path on its port fails, at either end; from level 5 on
    };
    Kind kind = Kind::missing;
    std::string text{};  ///< for display, without the names of the host and of the VMs
    std::uint32_t number = 0;
    std::vector<VmUuid> vms{};

    std::string_view subject() const { return std::string_view(text).substr(0, number); }

    friend auto operator<=>(const Finding&, const Finding&) = default;
};
inline constexpr std::size_t finding_kinds = 27;
/// The `number` of a `missing` thing that a live migration does not need.
inline constexpr std::uint32_t only_for_start = 1;
/// With these limits a finding fits one datagram. More VMs take several findings.
inline constexpr std::size_t finding_text_bytes_max = 200;
inline constexpr std::size_t finding_vms_max = 48;
inline constexpr std::size_t findings_max = 512;

using Findings = std::vector<Finding>;

/// What this node's guard sees of its hypervisor.
struct HypervisorStatus {
    bool ready = false;  ///< it answers, and this node holds a lease
    HostMemory memory{};
    std::uint16_t vcpus = 0;        ///< processors of this machine
    std::vector<VmUuid> running{};  ///< guarded VMs that may run here: starting, paused, ending too
    bool reports_preflight = false;  ///< false: no guard is connected
    Findings findings{};
    bool evacuates = false;  ///< the machine shuts down, and can move its VMs away
    /// A start holds lower priorities back until its VM runs, is vetoed or fails, and only for a
    /// few seconds. `launching` are those of `running` that still do; `stalled` the others that
    /// no longer do.
    std::vector<VmUuid> launching{};
    std::vector<VmUuid> stalled{};
    std::uint16_t unguarded_vms = 0;  ///< that run here

    friend bool operator==(const HypervisorStatus&, const HypervisorStatus&) = default;
};

/// A report lists at most this many copies; the others follow when these have an owner or are gone.
inline constexpr std::size_t copies_max = 16;

/// The same for other members, without the findings. It fits one datagram.
struct HostResources {
    std::uint64_t as_of = 0;  ///< the ledger index at which it was computed
    bool ready = false;
    HostMemory memory{};  ///< as if all VMs that it owned at `as_of` were running
    std::uint16_t vcpus = 0;
    std::uint16_t starting = 0;  ///< VMs that it owned at `as_of`, and that did not run yet
    /// VMs that have a process there without its ownership: they migrate in, or were started by
    /// hand.
    std::vector<VmUuid> copies{};
    bool reports_preflight = false;
    bool evacuates = false;
    std::optional<std::uint16_t> starting_priority{};  ///< the highest that holds others back
    std::uint16_t unguarded_vms = 0;

    friend bool operator==(const HostResources&, const HostResources&) = default;
};

HostResources resources_of(const ClusterState& state, MemberId self, const HypervisorStatus& seen);

/// A host reports once a second. An older report orders no recovery.
inline constexpr Duration evidence_age_max{std::chrono::seconds(2)};
/// An older report is stale.
inline constexpr Duration report_age_max{std::chrono::seconds(5)};

/// A VM waits this long for its last node, once another node has become able to run it.
inline constexpr Duration last_node_wait{std::chrono::seconds(20)};

/// True for the findings that end when a storage or a network comes up.
constexpr bool is_lack(Finding::Kind kind) {
    return kind == Finding::Kind::missing || kind == Finding::Kind::no_answer ||
           kind == Finding::Kind::storage_doubtful;
}

/// Whether a lease outlasts the hosts that shut down.
enum class QuorumOutlook : std::uint8_t {
    kept,
    doubtful,  ///< only if a voter returns: it reboots, or has just fallen silent
    ends,
};

/// A member's newest report, as one node has it.
struct Host {
    MemberId member;
    HostResources resources;
    Duration age{};
    std::shared_ptr<const Findings> findings{};  ///< null: none
    bool is_responsive = true;               ///< false: it has not answered this coordinator lately
    Duration since_ready{};                  ///< since its last report that said `ready`
    Duration watched_for = Duration::max();  ///< since this daemon started
    Duration ready_for{};                    ///< without a break, as this daemon has seen it
    bool is_vote_needed = true;              ///< the other voters that will stay are no quorum
    bool is_stranded = false;                ///< its heartbeats say so (stranded.hpp)
    bool is_storage_awaited = false;         ///< a network has just returned
    /// The VMs for which it has reported a lack within last_node_wait, and no longer does;
    /// ascending.
    std::vector<VmUuid> lately_lacking{};
    /// The VMs that this daemon knows it to have owned since it booted, without those that a
    /// shutdown of other hosts may have stopped; ascending.
    std::vector<VmUuid> owned_since_boot{};
    bool is_leaving = false;  ///< its machine shuts down, or has done so and is not back
    /// Of its own lease if the host stays, and of the others' if it leaves.
    QuorumOutlook quorum = QuorumOutlook::kept;

    bool is_heard() const { return is_responsive && age <= report_age_max; }
};
using Hosts = std::vector<Host>;

/// The size of the huge pages that the VM uses on a host with these findings; 0: ordinary memory.
std::uint32_t page_kib_of(const Findings& findings, const VmUuid& vm);
/// The memory that a VM with pages of that size could allocate now.
std::uint32_t free_mib(const HostMemory& memory, std::uint32_t page_kib);
/// Subtracts `mib` from the free memory, at most down to zero.
void take_memory(HostMemory& memory, std::uint32_t page_kib, std::uint32_t mib);

}  // namespace inquest::placement

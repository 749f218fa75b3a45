// The result of the guard's examination of its node: what would keep each guarded VM from running
// there, or harm it.
//
// Each Preflight replaces the previous one. fault_effect.hpp says which faults prevent a start.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::wire {

/// What would keep a guarded VM from running on this node, or harm it here.
struct VmFault {
    enum class What : std::uint8_t {
        no_network,          ///< libvirt has no network of that name
        idle_network,        ///< it is not started
        no_link,             ///< no bridge or card of that name
        no_file,             ///< a file or device of it is not there
        own_disk,            ///< a file of that name exists, but is local to this node
        no_volume,           ///< `pool/volume`
        no_secret,           ///< the secret that opens its storage is missing
        no_machine,          ///< QEMU cannot run it; `about`: in libvirt's words
        no_processor,        ///< the same for its CPU model
        starts_itself,       ///< its autostart is on
        outlives_shutdown,   ///< on_poweroff; `about` is the policy
        ends_with_reboot,    ///< on_reboot
        restarts_uncounted,  ///< on_crash
        stays_crashed,       ///< on_crash
        other_disk,          ///< that name leads to another disk here than the agreed one
        no_medium,           ///< it would start with an empty drive
        no_device,           ///< a device that is passed through is not there
        host_device,         ///< one is there, and may be another kind of device
        own_path,            ///< one of its directories or logs is local to this node
        no_firmware_state,   ///< its NVRAM or TPM state does not reach this node
        unfit,               ///< `about` is a whole finding, which has a `remedy`
        // Unless noted, `about` of the rest is as for `unfit`.
        unusable,       ///< like `unfit`, and a start here would fail
        no_answer,      ///< a disk or the hypervisor hangs or fails when it is examined
        backing_off,    ///< a start has just failed here for a missing thing
        needs_restart,  ///< it runs here and cannot migrate live; `about` is the reason alone
        uncovered,      ///< no storage cut frees it; that matters only if a device cuts storage
        full_pool,      ///< a Ceph pool of its disks is full
        start_only,     ///< a start here would fail, but a live migration would not
    };
    What what = What::no_network;
    std::string about;  ///< cut to vm_fault_bytes_max
    VmUuid vm{};
    std::string remedy{};  ///< cut likewise

    friend auto operator<=>(const VmFault&, const VmFault&) = default;
};
inline constexpr std::size_t vm_faults = 28;
inline constexpr std::size_t reported_storages_max = 512;
inline constexpr std::size_t storage_name_bytes_max = 127;
inline constexpr std::size_t reported_faults_max = 4096;
inline constexpr std::size_t vm_fault_bytes_max = 200;

/// A VM whose memory lies on huge pages.
struct HugePageUse {
    VmUuid vm{};
    std::uint32_t page_kib = 0;

    friend auto operator<=>(const HugePageUse&, const HugePageUse&) = default;
};

/// The guard's test whether its hypervisor can connect to that of another node.
struct PeerConnection {
    std::string node;
    std::string error;  ///< empty: it can; cut to vm_fault_bytes_max

    friend auto operator<=>(const PeerConnection&, const PeerConnection&) = default;
};

/// How long QEMU's image lock outlives a dead node, on one NFS storage that a VM writes.
struct LockWait {
    static constexpr Duration none = Duration::zero();       ///< locks never reach the server
    static constexpr Duration until_boot = Duration::max();  ///< of the dead node (NFS 3)

    VmUuid vm{};
    std::string storage;   ///< cut to storage_name_bytes_max
    Duration wait = none;  ///< else the server's lease (NFS 4)

    friend auto operator<=>(const LockWait&, const LockWait&) = default;
};
inline constexpr std::size_t reported_lock_waits_max = 4096;

/// A bridge or a card of this node that one of a VM's network cards is attached to.
struct GuestLink {
    VmUuid vm{};
    std::string name;        ///< of the interface
    std::uint16_t vlan = 0;  ///< the tag that the bridge adds; 0: none
    /// The VM has no card beside its links, such as one with NAT.
    bool are_all_listed = false;

    friend auto operator<=>(const GuestLink&, const GuestLink&) = default;
};
inline constexpr std::size_t reported_links_max = 8192;
inline constexpr std::size_t link_name_bytes_max = 15;

/// What an examined VM could lose unnoticed. Each names the first such thing; empty: none.
struct Unwatched {
    VmUuid vm{};
    std::string card{};  ///< it leads out of the host, but through no GuestLink
    std::string disk{};  ///< the storage probes do not read it

    friend auto operator<=>(const Unwatched&, const Unwatched&) = default;
};

/// What the ledger is to have of a VM that runs on this node.
struct VmEvidence {
    VmUuid vm{};
    std::vector<DiskEvidence> evidence;

    friend bool operator==(const VmEvidence&, const VmEvidence&) = default;
};

/// What the guard has found by examining its node for every guarded VM.
struct Preflight {
    std::vector<VmFault> faults;
    std::vector<std::string> storages{};  ///< the names of those that the VMs' disks lie on
    std::vector<HugePageUse> huge_pages{};
    /// The VMs that move here, and that an examination has covered since their moves began.
    std::vector<VmUuid> arrivals{};
    std::vector<PeerConnection> connections{};
    std::vector<LockWait> lock_waits{};
    std::vector<GuestLink> links{};
    /// This node's address in corosync, if that has only one link.
    std::string corosync_address{};
    /// An examination hands this to the guard's rules. It is not sent to inquestd.
    std::vector<VmEvidence> evidence{};
    std::vector<Unwatched> unwatched{};  ///< one for each VM that has been examined

    friend bool operator==(const Preflight&, const Preflight&) = default;
};

}  // namespace inquest::wire

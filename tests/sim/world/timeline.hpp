// What happens in the world, and what is expected of it: the timeline as data, names resolved.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "tests/sim/world/cabling.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::sim {

enum class Verb : std::uint8_t {
    start,          ///< powers a machine on, or starts the daemon of one that is on
    power_off,      ///< the machine has no power
    hang,           ///< the kernel freezes until the machine boots again
    panic,          ///< its kernel announces a panic to its peers, and the machine hangs
    panic_message,  ///< its peers get such a message, and the machine goes on
    pause,          ///< its software stands still for a while: SIGSTOP, VM steal, suspend
    crash,          ///< its daemon dies; the supervisor starts it again after a second
    stop,           ///< its daemon is told to stop, and says goodbye
    shutdown,       ///< systemd stops the machine: guard, daemon, power
    reboot,         ///< the same, and the machine boots again
    upgrade,        ///< its next daemon reads the newest level
    memory,         ///< how much memory a machine has for guests
    bridge,         ///< whether a machine has the bridge that guests need
    emulator,       ///< whether QEMU starts on a machine
    look_alike,     ///< whether a machine has replicas under the names of the shared disks
    guard_crash,    ///< whoever knows of its guests dies, and is started again in a while
    corosync_cut,  ///< its hypervisor has no quorum for a while: guests run on and end, none starts
    libvirt_hang,  ///< its hypervisor answers nothing for a while: guests run on, none starts or
                   ///< ends
    storage_stall,         ///< its storage holds writes for a while, also those of a QEMU that ends
    storage_errors,        ///< its storage fails each read and write for a while
    storage_holds_writes,  ///< its storage answers reads, and holds writes for a while
    stuck_read,            ///< one read of its probes hangs for a while, and all others pass
    ceph_stop,             ///< its monitor and its OSDs are stopped for a while
    uplink,                ///< whether the bridge of its guests leads out of the machine
    migration_slow,        ///< each live migration from it takes so much longer
    multipath,             ///< its disks are multipath devices
    proxmox,               ///< its hypervisor migrates as Proxmox VE does
    invite,                ///< a machine is known as a member that may join
    join,    ///< a machine is made bare, invited where it is not, and begins to take part
    leave,   ///< a member asks for its own removal
    remove,  ///< a member is one no more
    reset,   ///< all that a machine knows of its cluster is gone: it is a bare one
    rekey,   ///< a new key for all
    maintenance,
    arm,
    disarm,
    cluster_stop,
    cluster_start,
    confirm_off,           ///< a person says that a condemned machine is off
    revoke,                ///< and takes it back
    release,               ///< a person says that a held condemnation waits for nobody
    fence_off,             ///< a person wants a machine switched off
    fence_on,              ///< ... or switched on
    recovery,              ///< a person sets the recovery policy that the wizard proposes
    vm_start,              ///< a person wants a VM to run
    vm_stop,               ///< ... to be stopped
    vm_move,               ///< ... to run on another node
    vm_move_restart,       ///< ... even if it has to restart for that
    vm_start_from_agreed,  ///< ... to run, from the disks that were agreed on last
    qm_migrate,            ///< a person presses Migrate in Proxmox VE
    vm_guard,              ///< a person changes the options of a guarded VM
    guest_hang,            ///< the kernel of a guest freezes until the guest boots again
    guest_panic,           ///< it panics, and its panic device reports that
    guest_overload,        ///< it answers nobody for a while, and uses its disks
    guest_slow,            ///< it needs so long to shut down, in every boot from now on
    qm_startup,            ///< a person sets its `startup`
    service_fail,          ///< its service refuses connections for a while, also after a restart
    qemu_hang,             ///< its QEMU stands still for a while
    backup,                ///< a backup freezes its file systems for a while
    virsh_suspend,         ///< a person pauses it for a while
    qm_stop,               ///< a person presses Stop in Proxmox VE
    qm_start,              ///< ... or Start
    qm_lock,               ///< a task of Proxmox VE locks the VM for a while
    qm_unlock,             ///< a person runs `qm unlock`
    container,             ///< the guest is a container
    virsh_start,           ///< a person starts a VM on a node, past Inquest
    virsh_create,          ///< a person makes an unguarded VM with autostart on a node
    vm_guard_new,          ///< a person guards that VM by a stopped definition on another node
    snapshot,              ///< a running VM goes on in an overlay
    pivot,                 ///< a block job moves a disk of a running VM
    clone,                 ///< a copy of a member's system disk boots on another machine
    clone_confirmed,       ///< the same, and a person runs `inquest confirm-machine` there
    fence_swap,            ///< the power devices of each switch the next one
    fence_mend,            ///< its fence devices work again, and switch this machine
    bmc_identity,          ///< it can read its BMC's identity, and so can the others
    fence_confirm,         ///< a person vouches for its contradicted power devices
    fence_plan,            ///< a person gives it the fencing levels of that name again
    replace,               ///< a bare machine takes its cables; the old one runs on
    disk_copy,             ///< its ledger is copied, and its next clone boots with that
    fence_fails,           ///< a fence device of a machine does not answer
    fence_lies,            ///< it says that it has switched the machine off, and does nothing
    fence_slow,            ///< the fence devices of a machine take so much longer
    fence_refuses,         ///< a fence device of a machine fails at once, from now on
    storage_cut,           ///< a person cuts a machine off at its storage devices, past Inquest
    storage_restore,       ///< a person lifts that cut, or one of Inquest's
    lose_disk,             ///< all that it has stored is gone: its next boot counts from one
    damage_disk,           ///< a block of its ledger is wrong: its next daemon refuses to start
    disk_slow,             ///< each write of its disk takes so much longer, from now on
    disk_stall,            ///< its disk writes nothing for a while
    disk_fail,             ///< ... and its daemon knows, as of a full or failing disk
    lag,           ///< its daemon is scheduled late by up to so much, at random, from now on
    cut,           ///< nothing passes, and nobody is told
    filter_beats,  ///< a firewall drops the heartbeats, and lets the bus pass
    filter_bus,    ///< the other way round
    heal,          ///< undoes cut, loss, delay, duplicate, reorder, corrupt and mtu
    switch_off,    ///< the switch loses power: nothing passes, and its links lose carrier
    switch_on,
    switch_hang,  ///< the switch passes nothing, its links keep carrier; switch-on mends it
    unplug,       ///< a node's own link: no carrier
    plug,
    port_fault,    ///< a node's port or its cable has a defect
    switch_fault,  ///< a whole switch has one
    trunk_fault,   ///< the cable between the switches of a bond's legs has one
    active_leg,    ///< a node's bond changes to that leg
    loss,
    delay,
    duplicate,
    reorder,
    corrupt,
    mtu,         ///< larger packets are lost, and nobody is told
    drift,       ///< a node's time since boot runs fast or slow
    clock_step,  ///< a node's clock of day is set
    expect,      ///< what a node must say now
    never,       ///< what nobody may have said until now
    end,
};

/// Nodes are places in ClusterConfig::members, or whoever_leads.
using Nodes = std::vector<std::size_t>;

/// Stands for a node: the coordinator at that moment. The world puts its place there.
inline constexpr std::size_t whoever_leads = SIZE_MAX;

enum class Ways : std::uint8_t { one, both };

/// One line. Only the fields that its verb has mean anything.
struct Event {
    Duration when{};  ///< since the world began
    int line = 0;     ///< of the file; 0 where it was drawn
    Verb verb = Verb::end;
    Nodes nodes;  ///< whom it concerns; of a link the sending side; empty with `heal all`
    Nodes to;     ///< of a link: the receiving side; of a fence: the askers, empty: all
    Ways ways = Ways::one;
    std::vector<PathId> paths;  ///< empty: all
    std::string fate;           ///< a switch
    Duration length{};  ///< of pause, lag, delay, disk-stall, clock-step (which may be negative)
    std::size_t bytes = 0;        ///< of mtu: the largest IP packet that passes; of memory: MiB
    std::int64_t millionths = 0;  ///< loss and the like: of all datagrams; drift: ppm
    std::vector<std::size_t>
        vms{};         ///< guarded VMs, counted from 1: of a question or a person's wish
    std::string word;  ///< of expect and never: what is said; of maintenance: on, off; of a fence:
                       ///< the device, empty: all; of pivot: shared, local; of a storage fault: the
                       ///< storage, empty: all
    std::optional<std::size_t> observer;  ///< of expect; nothing: everybody else
    /// Of vm-guard: each value as a person types it, by the option's name without its dashes.
    std::map<std::string, std::string> options{};
    Defect defect = Defect::none;

    friend bool operator==(const Event&, const Event&) = default;
};

/// In the order of `when`; those of one instant in the order of the file.
using Events = std::vector<Event>;

/// Does it set a condition of a wire, which `heal` undoes?
constexpr bool is_of_link(Verb verb) {
    return verb == Verb::cut || verb == Verb::filter_beats || verb == Verb::filter_bus ||
           verb == Verb::loss || verb == Verb::delay || verb == Verb::duplicate ||
           verb == Verb::reorder || verb == Verb::corrupt || verb == Verb::mtu;
}

/// Is it a fault of a host's shared storages, or of one of them?
constexpr bool is_of_storage(Verb verb) {
    return verb == Verb::storage_stall || verb == Verb::storage_errors ||
           verb == Verb::storage_holds_writes || verb == Verb::stuck_read;
}

constexpr bool is_of_vms(Verb verb) {
    return verb == Verb::vm_start || verb == Verb::vm_stop || verb == Verb::vm_move ||
           verb == Verb::vm_move_restart || verb == Verb::vm_start_from_agreed ||
           verb == Verb::vm_guard || verb == Verb::vm_guard_new || verb == Verb::qm_migrate;
}

/// Does it befall a guest, wherever that runs?
constexpr bool is_of_guests(Verb verb) {
    return verb == Verb::guest_hang || verb == Verb::guest_panic || verb == Verb::guest_overload ||
           verb == Verb::guest_slow || verb == Verb::qm_startup || verb == Verb::service_fail ||
           verb == Verb::qemu_hang || verb == Verb::backup || verb == Verb::virsh_suspend ||
           verb == Verb::qm_stop;
}

/// Does a person do it with libvirt, without asking the cluster?
constexpr bool is_of_virsh(Verb verb) {
    return verb == Verb::virsh_start || verb == Verb::virsh_create || verb == Verb::snapshot ||
           verb == Verb::pivot;
}

constexpr bool is_of_clones(Verb verb) {
    return verb == Verb::clone || verb == Verb::clone_confirmed || verb == Verb::replace;
}

/// Is it something that people ask of the cluster, rather than something that befalls it?
constexpr bool is_errand(Verb verb) {
    return verb == Verb::invite || verb == Verb::join || verb == Verb::leave ||
           verb == Verb::remove || verb == Verb::rekey || verb == Verb::maintenance ||
           verb == Verb::cluster_stop || verb == Verb::cluster_start || verb == Verb::arm ||
           verb == Verb::disarm || verb == Verb::confirm_off || verb == Verb::revoke ||
           verb == Verb::release || verb == Verb::fence_off || verb == Verb::fence_on ||
           verb == Verb::recovery || verb == Verb::fence_confirm || verb == Verb::fence_plan ||
           is_of_vms(verb);
}

/// Is it something that happens to the world, rather than a question to it?
constexpr bool is_fault(Verb verb) {
    return verb != Verb::expect && verb != Verb::never && verb != Verb::end;
}

}  // namespace inquest::sim

#include "tests/sim/story/verbs.hpp"

#include "heartbeat/base/assert.hpp"

#include <algorithm>
#include <array>

namespace inquest::sim {
namespace {

constexpr VerbEntry there(std::string_view word, Verb verb, Shape shape, std::string_view arguments,
                          std::string_view help) {
    return {word, arguments, help, shape, verb, {}};
}

constexpr std::array entries{
    there("start", Verb::start, Shape::nodes, "NODE...",
          "powers a machine on, or starts the daemon of one that is on"),
    there("power-off", Verb::power_off, Shape::nodes, "NODE...", "the machine has no power"),
    there("hang", Verb::hang, Shape::nodes, "NODE...",
          "its kernel freezes until the machine boots again"),
    there("panic", Verb::panic, Shape::nodes, "NODE...",
          "its kernel announces a panic to the peers that it reaches, and the machine hangs"),
    there("panic-message", Verb::panic_message, Shape::nodes, "NODE...",
          "its peers get a forged panic message, and the machine goes on"),
    there("pause", Verb::pause, Shape::nodes_length, "NODE... DURATION",
          "its software stands still for a while"),
    there("crash", Verb::crash, Shape::nodes, "NODE...",
          "its daemon dies; the keeper starts it again after a second"),
    there("stop", Verb::stop, Shape::nodes, "NODE...",
          "its daemon is told to stop, and says goodbye"),
    there("shutdown", Verb::shutdown, Shape::nodes, "NODE...",
          "systemd stops the machine: its guard hands the VMs over, its daemon stops, its power "
          "goes"),
    there("reboot", Verb::reboot, Shape::nodes, "NODE...",
          "the machine shuts down, and boots 20 s after its power has gone"),
    there("upgrade", Verb::upgrade, Shape::nodes, "NODE...",
          "a new release is installed: its next daemon reads the newest level"),
    there("memory", Verb::memory, Shape::nodes_mib, "NODE... MIB",
          "it has so much memory for guests; a VM takes 1024 MiB"),
    there("bridge", Verb::bridge, Shape::nodes_switch, "NODE... on|off",
          "without its bridge no guest starts there or migrates in"),
    there("guard-crash", Verb::guard_crash, Shape::nodes, "NODE...",
          "the guard of its guests dies; it is started again after five seconds"),
    there("corosync-cut", Verb::corosync_cut, Shape::nodes_length, "NODE... DURATION",
          "its hypervisor has no quorum for a while: guests run on, none starts"),
    there("libvirt-hang", Verb::libvirt_hang, Shape::nodes_length, "NODE... DURATION",
          "its hypervisor answers nothing for a while: guests run on, none starts or ends"),
    there(
        "multipath", Verb::multipath, Shape::nodes, "NODE...",
        "its disks are multipath devices; a guard that knows them already notices within a minute"),
    there("storage-stall", Verb::storage_stall, Shape::nodes_length, "NODE... DURATION",
          "its storage holds writes for a while: those of a guest that is killed land afterwards"),
    there("storage-errors", Verb::storage_errors, Shape::nodes_length, "NODE... DURATION",
          "its storage fails each read and write for a while, which pauses its guests"),
    there("uplink", Verb::uplink, Shape::nodes_switch, "NODE... on|off",
          "without the uplink of its bridge its guests run, and reach nobody"),
    there("migration-slow", Verb::migration_slow, Shape::nodes_length, "NODE... DURATION",
          "each live migration from it takes so much longer"),
    there(
        "lose-disk", Verb::lose_disk, Shape::nodes, "NODE...",
        "all that it has stored is gone: its next boot counts from one, and a voter votes no more"),
    there("fence-fails", Verb::fence_fails, Shape::node_device_askers,
          "NODE [DEVICE] [from ASKER...]",
          "its fence device does not answer any more, or all of them"),
    there("fence-lies", Verb::fence_lies, Shape::node_device, "NODE [DEVICE]",
          "its fence device says that it is off, and does nothing"),
    there("fence-slow", Verb::fence_slow, Shape::nodes_length, "NODE... DURATION",
          "its fence devices take so much longer"),
    there("fence-refuses", Verb::fence_refuses, Shape::node_device_askers,
          "NODE [DEVICE] [from ASKER...]",
          "its fence device fails each new order at once, or all of them do"),
    there("storage-cut", Verb::storage_cut, Shape::nodes, "NODE...",
          "somebody cuts it off at its storage devices, past Inquest"),
    there("storage-restore", Verb::storage_restore, Shape::nodes, "NODE...",
          "somebody lifts its storage cut, past Inquest"),
    there("damage-disk", Verb::damage_disk, Shape::nodes, "NODE...",
          "a block of its ledger is wrong: its next daemon does not start until the node is reset"),
    there("disk-stall", Verb::disk_stall, Shape::nodes_length, "NODE... DURATION",
          "its disk writes nothing for a while"),
    there("disk-fail", Verb::disk_fail, Shape::nodes_length, "NODE... DURATION",
          "its state disk is full, fails or hangs for a while, and its daemon knows"),
    there("lag", Verb::lag, Shape::nodes_length, "NODE... DURATION",
          "its daemon is scheduled late by up to so much, at random, from now on"),
    there("cut", Verb::cut, Shape::link, "A -> B [PATH...]", "nothing passes, and nobody is told"),
    there("filter-beats", Verb::filter_beats, Shape::link, "A -> B [PATH...]",
          "a firewall drops the heartbeats; the bus passes"),
    there("filter-bus", Verb::filter_bus, Shape::link, "A -> B [PATH...]",
          "a firewall drops the bus; the heartbeats pass"),
    there("heal", Verb::heal, Shape::link_or_all, "A -> B [PATH...]",
          "undoes cut, loss, delay, duplicate, reorder, corrupt and mtu; `heal all` mends every "
          "wire, "
          "switch and plug"),
    there("switch-off", Verb::switch_off, Shape::fate, "FATE",
          "the switch loses power: nothing passes, and its links lose carrier"),
    there("switch-on", Verb::switch_on, Shape::fate, "FATE", "the switch works again"),
    there("switch-hang", Verb::switch_hang, Shape::fate, "FATE",
          "the switch passes nothing, its links keep carrier"),
    there("unplug", Verb::unplug, Shape::nodes_paths, "NODE... PATH...",
          "the node's own link has no carrier"),
    there("plug", Verb::plug, Shape::nodes_paths, "NODE... PATH...", "it has carrier again"),
    there("loss", Verb::loss, Shape::link_share, "A -> B PATH... PERCENT",
          "so many datagrams are lost"),
    there("delay", Verb::delay, Shape::link_length, "A -> B PATH... DURATION",
          "datagrams take so much longer"),
    there("duplicate", Verb::duplicate, Shape::link_share, "A -> B PATH... PERCENT",
          "so many datagrams come twice"),
    there("reorder", Verb::reorder, Shape::link_share, "A -> B PATH... PERCENT",
          "so many datagrams come after later ones"),
    there("corrupt", Verb::corrupt, Shape::link_share, "A -> B PATH... PERCENT",
          "so many datagrams come damaged"),
    there("mtu", Verb::mtu, Shape::link_bytes, "A -> B PATH... BYTES",
          "larger packets are lost, and nobody is told"),
    there("drift", Verb::drift, Shape::nodes_rate, "NODE... [-]PPM",
          "its time since boot runs fast or slow by so many millionths"),
    there("clock-step", Verb::clock_step, Shape::nodes_step, "NODE... [-]DURATION",
          "its clock of day is set forward or back"),
    there("invite", Verb::invite, Shape::nodes, "NODE...",
          "a member asks the cluster to let this machine join"),
    there("join", Verb::join, Shape::nodes, "NODE...",
          "the machine is made bare, invited where it is not, and its daemon begins as a member"),
    there("leave", Verb::leave, Shape::nodes, "NODE...", "a member asks to be removed itself"),
    there("remove", Verb::remove, Shape::nodes, "NODE...",
          "another member asks the cluster to remove it"),
    there("reset", Verb::reset, Shape::nodes, "NODE...",
          "all that the machine knows of its cluster goes; the cluster is not told"),
    there("rekey", Verb::rekey, Shape::nothing, "", "a member asks for a new key"),
    there("maintenance", Verb::maintenance, Shape::nodes_switch, "NODE... on|off",
          "a member asks that the node give its guests away, or that it may have them"),
    there("arm", Verb::arm, Shape::nothing, "", "a member asks that the cluster may act"),
    there("disarm", Verb::disarm, Shape::nothing, "", "a member asks that it only watch"),
    there("confirm-off", Verb::confirm_off, Shape::nodes, "NODE...",
          "a person says that the condemned machine is off"),
    there("revoke", Verb::revoke, Shape::nodes, "NODE...",
          "a person takes back that the condemned machine is off"),
    there("release", Verb::release, Shape::nodes, "NODE...",
          "a person says that the held condemnation waits for nobody any more"),
    there("fence-off", Verb::fence_off, Shape::nodes, "NODE...",
          "a person has the cluster switch the machine off"),
    there("fence-on", Verb::fence_on, Shape::nodes, "NODE...",
          "a person has the cluster switch the machine on"),
    there("recovery", Verb::recovery, Shape::nothing, "",
          "a person lets the cluster recover from lost storage and uplinks, and power hosts on"),
    there("vm-start", Verb::vm_start, Shape::vms, "VM...", "a person wants the VM to run"),
    there("vm-stop", Verb::vm_stop, Shape::vms, "VM...", "a person wants the VM to be stopped"),
    there("vm-move", Verb::vm_move, Shape::vms_node, "VM... NODE",
          "a person wants the VM to migrate live to that node; to its own node: cancels a move"),
    there("vm-move-restart", Verb::vm_move_restart, Shape::vms_node, "VM... NODE",
          "the same, and allows a restart where it cannot migrate"),
    there("vm-start-from-agreed", Verb::vm_start_from_agreed, Shape::vms, "VM...",
          "a person wants the VM to run from the disks that were agreed on last"),
    there("vm-guard", Verb::vm_guard, Shape::vms_options, "VM... --OPTION VALUE...",
          "a person changes these options of `inquest vm guard`"),
    there("guest-hang", Verb::guest_hang, Shape::vms, "VM...",
          "the guest's kernel freezes until the guest boots again"),
    there("guest-panic", Verb::guest_panic, Shape::vms, "VM...",
          "the guest's kernel panics, and its panic device reports that"),
    there("guest-overload", Verb::guest_overload, Shape::vms_length, "VM... DURATION",
          "the guest answers no check for a while, and uses its disks"),
    there("service-fail", Verb::service_fail, Shape::vms_length, "VM... DURATION",
          "the guest's service refuses connections for a while, also after a restart"),
    there("qemu-hang", Verb::qemu_hang, Shape::vms_length, "VM... DURATION",
          "its QEMU stands still for a while"),
    there("backup", Verb::backup, Shape::vms_length, "VM... DURATION",
          "a backup freezes the guest's file systems for a while"),
    there("virsh-suspend", Verb::virsh_suspend, Shape::vms_length, "VM... DURATION",
          "a person pauses the VM with virsh for a while"),
    there("virsh-start", Verb::virsh_start, Shape::vms_node, "VM... NODE",
          "a person starts the VM on that node with virsh"),
    there("proxmox", Verb::proxmox, Shape::nodes, "NODE...",
          "from level 3 on its hypervisor resumes a migrated guest itself, as Proxmox VE does"),
    there("qm-migrate", Verb::qm_migrate, Shape::vms_node, "VM... NODE",
          "a person presses Migrate in Proxmox VE"),
    there("qm-stop", Verb::qm_stop, Shape::vms, "VM...", "a person presses Stop in Proxmox VE"),
    there("snapshot", Verb::snapshot, Shape::vms, "VM...",
          "the running VM goes on in an overlay beside its first disk"),
    there("pivot", Verb::pivot, Shape::vms_storage, "VM... shared|local",
          "a block job copies the VM's first disk to other storage, and pivots after five seconds"),
    there("clone", Verb::clone, Shape::nodes, "NODE...",
          "a copy of its system disk boots on another machine"),
    there("clone-confirmed", Verb::clone_confirmed, Shape::nodes, "NODE...",
          "a person confirms such a copy, which takes the node's cables; the old machine runs on"),
    there("expect", Verb::expect, Shape::expect, "[OBSERVER:]NODE... WORD",
          "what must be said of a node now; of VMs: what they do"),
    there("never", Verb::never, Shape::never, "NODE... WORD",
          "what nobody may have said of a node until now; of VMs: what they have never done"),
    there("end", Verb::end, Shape::nothing, "", "the run ends"),
};

template <typename Is>
const VerbEntry* find(Is&& is) {
    const auto found = std::find_if(entries.begin(), entries.end(), is);
    return found == entries.end() ? nullptr : &*found;
}

}  // namespace

std::span<const VerbEntry> verbs() { return entries; }

const VerbEntry* find_verb(std::string_view word) {
    return find([&](const VerbEntry& entry) { return entry.word == word; });
}

const VerbEntry& entry_of(Verb verb) {
    const VerbEntry* entry = find([&](const VerbEntry& each) { return each.verb == verb; });
    INQUEST_ASSERT(entry != nullptr);
    return *entry;
}

}  // namespace inquest::sim

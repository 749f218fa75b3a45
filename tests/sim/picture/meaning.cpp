#include "tests/sim/picture/trouble.hpp"

#include <fmt/format.h>

namespace inquest::sim::picture {
namespace {

std::string listed(const std::vector<std::string>& names) {
    std::string result;
    for (std::size_t i = 0; i < names.size(); ++i) {
        if (i > 0) result += i + 1 == names.size() ? " and " : ", ";
        result += names[i];
    }
    return result;
}

std::string listed(const Nodes& nodes, const ClusterConfig& cluster) {
    std::vector<std::string> names;
    for (const std::size_t node : nodes) names.push_back(cluster.members[node].name);
    return listed(names);
}

/// ` on lan-a`; nothing where all paths are meant.
std::string on_paths(const Event& event, const ClusterConfig& cluster) {
    if (event.paths.empty()) return "";
    std::vector<std::string> names;
    for (const PathId path : event.paths) names.push_back(cluster.paths[path.value].name);
    return " on " + listed(names);
}

std::string paths_of(const std::string& fate, const ClusterConfig& cluster) {
    std::vector<std::string> names;
    for (const PathConfig& path : cluster.paths) {
        if (path.fate == fate) names.push_back(path.name);
    }
    return listed(names);
}

std::string percent(std::int64_t millionths) {
    std::string result = fmt::format("{}.{:04}", millionths / 10'000, millionths % 10'000);
    while (result.back() == '0') result.pop_back();
    if (result.back() == '.') result.pop_back();
    return result + "%";
}

std::string span(Duration length) {
    const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(length).count();
    if (milliseconds % 1000 == 0) return fmt::format("{} s", milliseconds / 1000);
    return fmt::format("{} ms", milliseconds);
}

std::string storage_fault(const std::string& who, std::string_view does, const Event& event) {
    return fmt::format("{}'s storage{}{} {} for {}", who, event.word.empty() ? "" : " ", event.word,
                       does, span(event.length));
}

std::string vms_of(const Event& event) {
    std::vector<std::string> names;
    for (const std::size_t vm : event.vms) names.push_back(fmt::format("vm{}", vm));
    return listed(names);
}

std::string cut_means(const std::string& from, const std::string& to, Ways ways) {
    if (ways == Ways::both) return fmt::format("{} and {} do not hear each other", from, to);
    return fmt::format("{}'s beats no longer reach {}", from, to);
}

}  // namespace

std::string meaning(const Event& event, const ClusterConfig& cluster) {
    const std::string who = listed(event.nodes, cluster);
    const std::string whom = listed(event.to, cluster);
    const std::string where = on_paths(event, cluster);
    const std::string way = who + (event.ways == Ways::both ? " and " : " to ") + whom + where;
    const std::string paths = paths_of(event.fate, cluster);
    switch (event.verb) {
        case Verb::start: return who + " boots, or starts its daemon";
        case Verb::power_off: return who + " has no power";
        case Verb::panic: return who + "'s kernel panics";
        case Verb::panic_message: return "somebody forges a panic message of " + who;
        case Verb::hang: return who + "'s software stands still until it is booted";
        case Verb::pause: return who + "'s software stands still for " + span(event.length);
        case Verb::crash: return who + "'s daemon dies and is started again";
        case Verb::guard_crash: return who + "'s guard dies and is started again";
        case Verb::storage_stall: return storage_fault(who, "hangs", event);
        case Verb::storage_holds_writes: return storage_fault(who, "holds writes", event);
        case Verb::stuck_read: return storage_fault(who, "holds one read", event);
        case Verb::ceph_stop: return who + "'s monitor and OSDs stop for " + span(event.length);
        case Verb::corosync_cut: return who + "'s corosync is cut off for " + span(event.length);
        case Verb::qm_start: return "a person presses Start in Proxmox VE";
        case Verb::qm_lock: return "a task locks the VM for " + span(event.length);
        case Verb::qm_unlock: return "a person unlocks the VM";
        case Verb::container: return "the guest is a container";
        case Verb::libvirt_hang:
            return who + "'s hypervisor answers nothing for " + span(event.length);
        case Verb::shutdown: return "systemd stops " + who;
        case Verb::reboot: return who + " hands its VMs over, and reboots";
        case Verb::upgrade: return who + " gets a new release";
        case Verb::memory: return fmt::format("{} has {} MiB for guests", who, event.bytes);
        case Verb::storage_errors: return storage_fault(who, "fails", event);
        case Verb::uplink: return "the uplink of the guests on " + who + " is " + event.word;
        case Verb::look_alike: return "the look-alike disks of " + who + " are " + event.word;
        case Verb::bridge: return "the bridge of " + who + " is " + event.word;
        case Verb::emulator: return "the emulator of " + who + " is " + event.word;
        case Verb::stop: return who + "'s daemon says goodbye and ends";
        case Verb::fence_fails: return who + "'s fence device does not answer";
        case Verb::fence_lies: return who + "'s fence device lies";
        case Verb::fence_refuses: return who + "'s fence device fails at once";
        case Verb::storage_cut: return "somebody cuts " + who + " off from its storage";
        case Verb::storage_restore: return "somebody restores " + who + "'s storage access";
        case Verb::fence_slow:
            return who + "'s fence devices take " + span(event.length) + " longer";
        case Verb::lose_disk: return who + " loses all that it has stored";
        case Verb::invite: return who + " may join";
        case Verb::join: return who + " becomes a member";
        case Verb::leave: return who + " asks to be removed";
        case Verb::remove: return who + " is removed";
        case Verb::reset: return who + " knows of no cluster any more";
        case Verb::rekey: return "a new key for all";
        case Verb::maintenance: return "maintenance of " + who + " " + event.word;
        case Verb::arm: return "the cluster may act";
        case Verb::disarm: return "the cluster only watches";
        case Verb::cluster_stop: return "all VMs shall be stopped, in order";
        case Verb::cluster_start: return "the VMs that were stopped with the cluster shall run";
        case Verb::confirm_off: return "a person says that " + who + " is off";
        case Verb::revoke: return "a person takes back that " + who + " is off";
        case Verb::fence_on: return "a person has " + who + " switched on";
        case Verb::recovery: return "a person turns the automatic recovery on";
        case Verb::fence_off: return "a person has " + who + " switched off";
        case Verb::release: return "the condemnation of " + who + " is held no more";
        case Verb::vm_start: return vms_of(event) + " shall run";
        case Verb::vm_stop: return vms_of(event) + " shall be stopped";
        case Verb::vm_move_restart:
        case Verb::vm_move: return vms_of(event) + " shall run on " + who;
        case Verb::vm_start_from_agreed: return vms_of(event) + " shall run from the agreed disks";
        case Verb::vm_guard: return "a person changes the options of " + vms_of(event);
        case Verb::guest_hang: return "the guest of " + vms_of(event) + " hangs";
        case Verb::guest_panic: return "the guest of " + vms_of(event) + " panics";
        case Verb::guest_overload:
            return vms_of(event) + " is overloaded for " + span(event.length);
        case Verb::guest_slow:
            return vms_of(event) + " needs " + span(event.length) + " to shut down";
        case Verb::qm_startup: return "a person sets the start order of " + vms_of(event);
        case Verb::service_fail:
            return "the service of " + vms_of(event) + " fails for " + span(event.length);
        case Verb::qemu_hang:
            return "the QEMU of " + vms_of(event) + " hangs for " + span(event.length);
        case Verb::backup:
            return "a backup freezes " + vms_of(event) + " for " + span(event.length);
        case Verb::virsh_suspend:
            return "a person pauses " + vms_of(event) + " for " + span(event.length);
        case Verb::migration_slow:
            return "migrations from " + who + " take " + span(event.length) + " longer";
        case Verb::multipath: return who + " reaches its storage through multipath";
        case Verb::proxmox: return who + " migrates as Proxmox VE does";
        case Verb::qm_migrate: return "a person migrates " + vms_of(event) + " to " + who;
        case Verb::qm_stop: return "a person stops " + vms_of(event) + " in Proxmox VE";
        case Verb::virsh_start: return "a person starts " + vms_of(event) + " on " + who;
        case Verb::virsh_create: return "a person creates " + vms_of(event) + " on " + who;
        case Verb::vm_guard_new: return "a person guards " + vms_of(event) + " on " + who;
        case Verb::snapshot: return vms_of(event) + " goes on in an overlay";
        case Verb::pivot:
            return "a disk of " + vms_of(event) + " moves to " + event.word + " storage";
        case Verb::clone: return "a copy of " + who + " boots on another machine";
        case Verb::clone_confirmed: return "a copy of " + who + " takes its place";
        case Verb::fence_swap: return "the BMCs of " + who + " are swapped";
        case Verb::fence_mend: return who + "'s fence devices are mended";
        case Verb::bmc_identity: return who + "'s BMC tells its identity";
        case Verb::fence_confirm: return "a person vouches for the devices of " + who;
        case Verb::fence_plan: return who + " gets its fencing levels";
        case Verb::replace: return "a bare machine replaces " + who;
        case Verb::disk_copy: return who + "'s system disk is copied";
        case Verb::damage_disk: return who + "'s ledger is damaged: its next daemon will not start";
        case Verb::disk_slow: return who + "'s disk writes " + span(event.length) + " slower";
        case Verb::disk_stall: return who + "'s disk writes nothing for " + span(event.length);
        case Verb::disk_fail: return who + "'s state disk fails for " + span(event.length);
        case Verb::lag: return who + "'s daemon wakes up to " + span(event.length) + " late";
        case Verb::cut:
            return cut_means(who, whom, event.ways) +
                   (event.paths.empty() ? " on any path" : where);
        case Verb::filter_beats: return "a firewall drops the heartbeats: " + way;
        case Verb::filter_bus: return "a firewall drops the bus: " + way;
        case Verb::heal: return event.nodes.empty() ? "all wires and switches are well" : way;
        case Verb::switch_off: return "nothing passes on " + paths + ", its links lose carrier";
        case Verb::switch_on: return paths + " works again";
        case Verb::switch_hang: return "nothing passes on " + paths + ", its links keep carrier";
        case Verb::unplug: return who + "'s own link has no carrier" + where;
        case Verb::plug: return who + "'s own link has carrier" + where;
        case Verb::port_fault:
            return fmt::format("the defect of {}'s port{}: {}", who, where, word(event.defect));
        case Verb::switch_fault:
            return fmt::format("the defect of the switch of {}: {}", paths, word(event.defect));
        case Verb::trunk_fault:
            return fmt::format("the defect of the trunk: {}", word(event.defect));
        case Verb::active_leg: return who + "'s bond runs" + where;
        case Verb::loss: return percent(event.millionths) + " of the datagrams are lost, " + way;
        case Verb::delay: return "datagrams take " + span(event.length) + " longer, " + way;
        case Verb::duplicate:
            return percent(event.millionths) + " of the datagrams come twice, " + way;
        case Verb::reorder:
            return percent(event.millionths) + " of the datagrams are overtaken, " + way;
        case Verb::corrupt:
            return percent(event.millionths) + " of the datagrams are damaged, " + way;
        case Verb::mtu:
            return fmt::format("packets of more than {} bytes are lost, {}", event.bytes, way);
        case Verb::drift:
            return fmt::format("{}'s clock runs {} ppm {}", who,
                               event.millionths < 0 ? -event.millionths : event.millionths,
                               event.millionths < 0 ? "slow" : "fast");
        case Verb::clock_step: return who + "'s clock of day is set by " + span(event.length);
        case Verb::expect:
        case Verb::never:
        case Verb::end: break;
    }
    return "";
}

}  // namespace inquest::sim::picture

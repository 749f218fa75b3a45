#include "vmguard/proxmox/lister.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/boot_setting.hpp"
#include "vmguard/proxmox/config/corosync_timers.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/startup.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/user_tasks.hpp"
#include "vmguard/proxmox/without_quorum.hpp"
#include "vmguard/rules/local_vm.hpp"
#include "vmguard/storage/host_memory.hpp"

#include <algorithm>
#include <future>
#include <thread>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;
using RunState = vmguard::ListedVm::RunState;
using End = vmguard::ListedVm::End;

HostMemory memory_of(const Survey& cluster, const std::vector<vmguard::ListedVm>& vms,
                     const ContainerLister::Result& lxc) {
    std::vector<storage::GuestMemory> guests = lxc.promised;
    for (const vmguard::ListedVm& vm : vms) {
        if (lxc.containers.contains(vm.name)) continue;
        // Huge pages are all taken at the start.
        if (vm.pid != 0 && !cluster.guest(vm.name).settings.contains("hugepages"))
            guests.push_back({vm.pid, domain::parse_summary(vm.defined).memory_mib});
    }
    HostMemory memory = storage::host_memory(guests);
    // Proxmox VE makes the pages of a VM when it starts that VM.
    for (HugePagePool& pool : memory.pools) pool.grows = true;
    return memory;
}

std::string hold_of(const Context::View& view, const wire::DesiredState& desired, Instant now) {
    const Survey& cluster = view.cluster;
    if (view.error) return view.error->message;
    if (now - view.read > survey_timeout(cluster))
        return "/etc/pve does not answer: see `systemctl status pve-cluster`";
    if (!desired.node.empty() && cluster.node_named(desired.node) != cluster.self)
        return "Proxmox VE calls this node " + cluster.self +
               ": let it join Inquest under that name";
    return start_blocker_of(way_to_start(cluster, desired.off, allowed_here(cluster)));
}

/// An outdated reading would undo what the file's new node reports.
std::vector<VmStartupChanged> startups_of(const Context::View& view,
                                          const std::set<std::string>& guarded, Instant now) {
    std::vector<VmStartupChanged> all;
    if (view.error || !view.cluster.is_quorate || now - view.read > 3s) return all;
    for (const std::string& id : guarded) {
        const Guest& guest = view.cluster.guest(id);
        if (guest.node == view.cluster.self && all.size() < guarded_vms_max)
            all.push_back(
                {*vmguard::parse_uuid(domain::uuid_of_id(id)), startup_in(guest.settings)});
    }
    return all;
}

std::vector<VmStartupChanged> unguarded_startups(const Survey& cluster,
                                                 const std::set<std::string>& guarded) {
    constexpr std::uint32_t stopall_seconds = 180;
    std::vector<VmStartupChanged> all;
    for (const auto& [id, guest] : cluster.guests) {
        const auto uuid = vmguard::parse_uuid(domain::uuid_of_id(id));
        if (!uuid || guest.node != cluster.self || guarded.contains(id)) continue;
        // A `stopall` that names a guest of ha-manager would keep it off for good.
        if (cluster.in_ha.contains(id)) continue;
        VmStartup startup = startup_in(guest.settings);
        if (startup.down_seconds == 0) startup.down_seconds = stopall_seconds;
        all.push_back({*uuid, startup});
    }
    return all;
}

}  // namespace

std::optional<Error> VmLister::find_processes(const std::set<std::string>& guarded) {
    for (auto& [id, known] : known_) {
        if (!known.qemu || !known.qemu->ends_within({})) continue;
        known.qemu.reset();
        if (known.end == End::unknown && guarded.contains(id))
            known.end = ends_.end_of(id, known.found);
    }
    const auto ids = Qemu::ids();
    if (!ids) return Error{ids.error()};
    for (const std::string& id : *ids) {
        Known& known = known_[id];
        if (known.qemu) continue;
        known.found = boot_now();
        known.qemu = Qemu::of(id);
        if (known.qemu) known.meet_qemu(known.found);
    }
    std::map<std::string, std::future<std::string>> answers;
    for (auto& one : known_) {
        if (!guarded.contains(one.first)) one.second.answered = boot_now();
        if (one.second.qemu && guarded.contains(one.first))
            answers[one.first] = std::async(std::launch::async, [&one] {
                std::string status = qmp(one.first, "query-status", 300ms).value_or("");
                if (status == "io-error") one.second.errors = disk_errors(one.first, 300ms);
                return status;
            });
    }
    for (auto& [id, answer] : answers) {
        const std::string status = answer.get();
        known_[id].hear(status, boot_now());
    }
    return std::nullopt;
}

vmguard::ListedVm VmLister::listed(const Context& context, const Context::View& view,
                                   const std::string& id) {
    Known& known = known_[id];
    const Guest& guest = view.cluster.guest(id);
    const bool is_filed = guest.node == view.cluster.self;
    vmguard::ListedVm vm{.uuid = *vmguard::parse_uuid(domain::uuid_of_id(id)), .name = id};
    vm.autostart = is_filed && guest.starts_itself();
    if (!guest.settings.empty() && (is_filed || known.qemu)) {
        const Assessment assessment = assess(view.cluster, id);
        vm.defined = to_text(assessment.summary);
        vm.extra_disks = assessment.extra_disks;
    }
    HostGuest here(context, id);
    VmSight sight{here.file_in(view.cluster), view.cluster.self, value_of(view.marks, id),
                  view.read};
    if (known.qemu)
        sight.qemu = {known.qemu->pid(), known.qemu->has_option("-incoming"),
                      known.qemu->has_option("-S")};
    add_vm_state(here, sight, known, vm);
    if (vm.handover && vm.run_state == RunState::crashed)
        context.log("vm=" + id + " migration=failed why=\"the last of its memory is lost\"");
    // qm's log has no figure for what remains.
    const auto migration =
        vm.pid != 0 && departures.has(id) ? migration_of(id, 300ms) : std::nullopt;
    if (migration && migration->runs) vm.migration = migration->progress;
    return vm;
}

void VmLister::excuse_silence() {
    for (auto& [id, known] : known_) {
        if (!known.is_silent) known.answered = boot_now();
    }
}

vmguard::Listing VmLister::take(const Context& context, Instant asked) {
    vmguard::Listing listing{.asked = asked};
    const std::set<std::string> guarded = asserted_ids();
    if (auto error = find_processes(guarded)) {
        listing.error = std::move(error);
        return listing;
    }
    const Context::View view = context.view(asked, 300ms);
    std::erase_if(known_, [&](const auto& one) {
        return !one.second.qemu && !view.cluster.guests.contains(one.first) &&
               !guarded.contains(one.first) && !context.desired_of(one.first);
    });
    for (const auto& [id, guest] : view.cluster.guests) {
        if (guest.node == view.cluster.self && !guest.is_container) known_.try_emplace(id);
    }
    for (const Flags& flags : {orphans, admissions, departures, departed}) {
        for (const std::string& id : flags.ids()) known_.try_emplace(id);
    }
    // Before its first survey a new guard knows no file, and must not take a stop for a crash.
    const bool is_surveyed = view.read != Instant();
    for (const std::string& id : guarded) {
        if (!is_surveyed && announced_stops.has(id)) known_.try_emplace(id);
    }
    const ContainerLister::Result lxc = containers_.take(context, view, guarded);
    if (lxc.error) return {.asked = asked, .error = lxc.error};
    std::map<std::string, vmguard::ListedVm> all = lxc.containers;
    for (const auto& [id, known] : known_) {
        if (!known.qemu && all.contains(id)) continue;
        all[id] = listed(context, view, id);
    }
    for (auto& [id, vm] : all) {
        const Guest& guest = view.cluster.guest(id);
        vm.marked =
            guarded.contains(id) && (guest.node != view.cluster.self ||
                                     protecting_arguments(settings_to_protect(guest)).empty());
        if (vm.run_state != RunState::off || !vm.defined.empty() ||
            (!is_surveyed && !vm.ended_by.empty()))
            listing.vms.push_back(std::move(vm));
    }
    std::sort(listing.vms.begin(), listing.vms.end(),
              [](const auto& a, const auto& b) { return a.uuid < b.uuid; });
    const auto desired = context.desired();
    listing.start_blocker = hold_of(view, desired ? *desired : wire::DesiredState{}, asked);
    listing.corosync_wait = corosync_wait(view.cluster);
    if (view.cluster.max_workers > 0) listing.starts_at_once = view.cluster.max_workers;
    listing.startups = startups_of(view, guarded, asked);
    listing.unguarded_startups = unguarded_startups(view.cluster, guarded);
    listing.memory = memory_of(view.cluster, listing.vms, lxc);
    listing.vcpus = static_cast<std::uint16_t>(std::thread::hardware_concurrency());
    return listing;
}

}  // namespace inquest::proxmox

#include "vmguard/proxmox/census.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/without_quorum.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <algorithm>
#include <fstream>
#include <future>
#include <thread>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;
using Is = vmguard::ListedVm::Is;

/// pmxcfs holds a write for up to 8 s after a node has died.
constexpr Duration survey_lasts = 12s;

constexpr Duration mark_lags = 3s;

Is is_of(const std::string& status) {
    if (status == "io-error") return Is::stuck;
    if (status == "shutdown" || status == "guest-panicked" || status == "internal-error")
        return Is::crashed;
    const bool is_paused = status == "paused" || status == "postmigrate" || status == "inmigrate" ||
                           status == "prelaunch";
    return is_paused ? Is::paused : Is::running;
}

void add_room(vmguard::Listing& listing) {
    std::ifstream lines("/proc/meminfo");
    std::uint64_t kib = 0;
    for (std::string key, rest; std::getline(lines >> key >> kib, rest);) {
        if (key == "MemTotal:") listing.memory_mib = static_cast<std::uint32_t>(kib / 1024);
        if (key == "MemAvailable:")
            listing.memory_free_mib = static_cast<std::uint32_t>(kib / 1024);
    }
    listing.vcpus = static_cast<std::uint16_t>(std::thread::hardware_concurrency());
}

std::string hold_of(const Context::View& view, const wire::Duty& duty, Instant now) {
    const Survey& cluster = view.cluster;
    if (!view.trouble.empty()) return view.trouble;
    if (now - view.read > survey_lasts)
        return "/etc/pve does not answer: see `systemctl status pve-cluster`";
    if (!duty.node.empty() && cluster.node_named(duty.node) != cluster.self)
        return "Proxmox VE calls this node " + cluster.self +
               ": let it join Inquest under that name";
    const bool waits = way_to_start(cluster, duty.off, allowed_here(cluster)) == StartWay::none;
    return waits ? "corosync has no quorum, so Proxmox VE starts nothing: see `pvecm status` and "
                   "docs/guides/proxmox.md"
                 : "";
}

}  // namespace

std::string Census::find_processes(const std::set<std::string>& guarded) {
    for (auto& [id, known] : known_) {
        if (known.qemu && known.qemu->ends_within({})) known.qemu.reset();
    }
    const auto ids = Qemu::ids();
    if (!ids) return ids.error();
    for (const std::string& id : *ids) {
        Known& known = known_[id];
        if (known.qemu) continue;
        known.qemu = Qemu::of(id);
        known.status.clear();
        known.unowned_at = {};
    }
    std::map<std::string, std::future<std::string>> answers;
    for (const auto& one : known_) {
        if (one.second.qemu && guarded.contains(one.first))
            answers[one.first] = std::async(std::launch::async, [&one] {
                return qmp(one.first, "query-status", 300ms).value_or("");
            });
    }
    for (auto& [id, answer] : answers) {
        const std::string status = answer.get();
        // A guest that was paused may have been resumed.
        if (!status.empty() || known_[id].status != "prelaunch") known_[id].status = status;
    }
    return "";
}

vmguard::ListedVm Census::listed(const Context& context, const Context::View& view,
                                 const std::string& id) {
    Known& known = known_[id];
    const Guest& guest = view.cluster.guest(id);
    const bool is_filed = guest.node == view.cluster.self;
    const auto duty = context.duty_of(id);
    vmguard::ListedVm vm{.uuid = *vmguard::parse_uuid(domain::uuid_of_id(id)), .name = id};
    vm.autostart = is_filed && is_on(guest.settings, "onboot");
    if (!guest.settings.empty() && (is_filed || known.qemu))
        vm.defined = to_text(assess(view.cluster, id).summary);
    if (orphans.has(id) && (known.qemu || (lock_vm(id, {}).is_open() && !Qemu::of(id))))
        orphans.clear(id);
    if (!known.qemu) {
        if (!duty || !vmguard::is_ours(*duty)) known.may_have_migrated = false;
        if (known.may_have_migrated && !is_filed) vm.is = Is::migrated;
        if (orphans.has(id)) vm.is = Is::running;
        return vm;
    }
    const bool is_held =
        known.status == "prelaunch" ||
        (known.status.empty() && known.qemu->has_option("-S") &&
         !known.qemu->has_option("-incoming") && duty && duty->part == wire::VmPart::unowned);
    if (is_held && value_of(guest.settings, "lock") == "backup") return vm;

    vm.is = is_of(known.status);
    vm.pid = known.qemu->pid();
    vm.live = vm.defined;
    if (vm.is == Is::stuck) vm.storage = "a disk";
    if (known.status == "running") arrivals.clear(id);
    const std::string epoch = known.qemu->has_option("-incoming") ? arrivals.text(id) : "";
    if (!epoch.empty()) {
        vm.is = Is::paused;
        vm.handover = {std::strtoull(epoch.c_str(), nullptr, 10),
                       value_of(view.marks, id) == epoch + " " + view.cluster.self};
        vm.handover->has_never_run = true;
        if (!duty || !vmguard::is_ours(*duty) || known.unowned_at == Instant())
            known.unowned_at = boot_now();
        vm.handover->is_known = vm.handover->complete || view.read > known.unowned_at + mark_lags;
    }
    const bool departs = departures.has(id);
    if (departs) vm.is = Is::running;
    vm.interrupted = vm.is == Is::paused && interruptions.has(id);
    known.may_have_migrated =
        !vm.handover && (is_filed || departs || known.status == "postmigrate");
    if (!is_filed && !departs && !vm.handover) vm.filed_at = guest.node;
    return vm;
}

vmguard::Listing Census::take(const Context& context, Instant asked) {
    vmguard::Listing listing{.asked = asked};
    const std::set<std::string> guarded = asserted_ids();
    listing.trouble = find_processes(guarded);
    if (!listing.trouble.empty()) return listing;
    const Context::View view = context.view(asked, 300ms);
    for (const auto& [id, guest] : view.cluster.guests) {
        if (guest.node == view.cluster.self && !guest.is_container) known_.try_emplace(id);
    }
    for (const std::string& id : orphans.ids()) known_.try_emplace(id);
    for (const auto& [id, known] : known_) {
        vmguard::ListedVm vm = listed(context, view, id);
        const Guest& guest = view.cluster.guest(id);
        vm.marked = guarded.contains(id) &&
                    (guest.node != view.cluster.self || guest.settings.contains("hookscript"));
        if (vm.is != Is::off || !vm.defined.empty()) listing.domains.push_back(std::move(vm));
    }
    std::sort(listing.domains.begin(), listing.domains.end(),
              [](const auto& a, const auto& b) { return a.uuid < b.uuid; });
    const auto duty = context.duty();
    listing.hold = hold_of(view, duty ? *duty : wire::Duty{}, asked);
    add_room(listing);
    return listing;
}

}  // namespace inquest::proxmox

#include "vmguard/proxmox/lister.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/proxmox/arrivals.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/task.hpp"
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

/// pmxcfs holds a write for up to 8 s after a node has died.
constexpr Duration survey_lasts = 12s;

constexpr Duration mark_lags = 3s;

/// The source ends its copy once its kernel has the last of the guest's memory. If that is lost
/// with the network or the host, the target's QEMU would wait for ever.
constexpr Duration memory_arrives = 30s;

/// qmeventd ends the QEMU of a guest that has powered off, unless a backup still reads from it.
constexpr Duration qmeventd_takes = 3s;

RunState is_of(const std::string& status) {
    if (status == "io-error") return RunState::io_error;
    if (status == "suspended") return RunState::suspended;
    if (status == "shutdown" || status == "guest-panicked" || status == "internal-error" ||
        status == "watchdog")
        return RunState::crashed;
    const bool is_paused = status == "paused" || status == "postmigrate" || status == "inmigrate" ||
                           status == "prelaunch";
    return is_paused ? RunState::paused : RunState::running;
}

vmguard::ListedVm::Fault fault_of(const std::string& status) {
    using Fault = vmguard::ListedVm::Fault;
    return status == "guest-panicked" ? Fault::panic
           : status == "watchdog"     ? Fault::watchdog
                                      : Fault::none;
}

void add_shared_departure(vmguard::ListedVm& vm) {
    if (!departures.has(vm.name)) return;
    const auto task = parse_task_record(shared_departures.text(vm.name));
    vm.needs_co_owner = task.has_value();
    if (task) vm.migrated_by = task->text;
}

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
    if (now - view.read > survey_lasts)
        return "/etc/pve does not answer: see `systemctl status pve-cluster`";
    if (!desired.node.empty() && cluster.node_named(desired.node) != cluster.self)
        return "Proxmox VE calls this node " + cluster.self +
               ": let it join Inquest under that name";
    const bool waits = way_to_start(cluster, desired.off, allowed_here(cluster)) == StartWay::none;
    return waits ? "corosync has no quorum, so Proxmox VE starts nothing: see `pvecm status` and "
                   "docs/guides/proxmox.md"
                 : "";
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
        known.found = known.answered = boot_now();
        known.qemu = Qemu::of(id);
        if (known.qemu) known.end = End::unknown;
        known.powered_off.reset();
        known.status.clear();
        known.unowned_at = {};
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
        Known& known = known_[id];
        // A guest that was paused may have been resumed.
        if (!status.empty() || known.status != "prelaunch") known.status = status;
        if (status.empty()) continue;
        known.answered = boot_now();
        known.powered_off = status == "shutdown"
                                ? std::optional(known.powered_off.value_or(boot_now()))
                                : std::nullopt;
        const bool is_kept = known.powered_off && boot_now() - *known.powered_off >= qmeventd_takes;
        known.end = is_kept ? End::shut_down : End::unknown;
    }
    return std::nullopt;
}

vmguard::ListedVm VmLister::listed(const Context& context, const Context::View& view,
                                   const std::string& id) {
    Known& known = known_[id];
    const Guest& guest = view.cluster.guest(id);
    const bool is_filed = guest.node == view.cluster.self;
    const auto desired = context.desired_of(id);
    vmguard::ListedVm vm{.uuid = *vmguard::parse_uuid(domain::uuid_of_id(id)), .name = id};
    vm.end = known.end;
    vm.autostart = is_filed && is_on(guest.settings, "onboot");
    if (!guest.settings.empty() && (is_filed || known.qemu)) {
        const Assessment assessment = assess(view.cluster, id);
        vm.defined = to_text(assessment.summary);
        vm.extra_disks = assessment.extra_disks;
    }
    if (orphans.has(id) && (known.qemu || (lock_vm(id, {}).is_open() && !Qemu::of(id))))
        orphans.clear(id);
    if (!known.qemu) {
        if (!desired || !vmguard::is_ours(*desired)) known.may_have_migrated = false;
        if (desired && !vmguard::is_ours(*desired) && !vmguard::may_inherit(*desired))
            announced_stops.clear(id);
        add_announced_end(guest.settings, vm);
        vm.is_start_waiting = desired && waiting_start(id);
        if (known.may_have_migrated && !is_filed) vm.run_state = RunState::migrated;
        // The survey may be older than the move, so only the move tells a hand-over from a crash.
        if (orphans.has(id) || departures.has(id))
            vm.run_state = RunState::running;
        else if (desired && vmguard::is_ours(*desired) &&
                 departed.text(id).starts_with(std::to_string(desired->epoch) + " "))
            vm.run_state = RunState::migrated;
        return vm;
    }
    const bool is_held =
        known.status == "prelaunch" ||
        (known.status.empty() && known.qemu->has_option("-S") &&
         !known.qemu->has_option("-incoming") && desired && desired->goal == wire::VmGoal::unowned);
    const bool is_backed_up = value_of(guest.settings, "lock") == "backup";
    if (is_held && is_backed_up && !restarting_backups.has(id)) return vm;
    forget_failed_stop(id);

    const bool awaits_qmeventd = known.powered_off && known.end == End::unknown;
    vm.run_state = awaits_qmeventd ? RunState::running : is_of(known.status);
    vm.pid = known.qemu->pid();
    vm.live = vm.defined;
    if (vm.run_state == RunState::io_error) {
        vm.storage = known.errors.names;
        vm.is_storage_full = known.errors.is_full;
    }
    if (known.status == "running") {
        arrivals.clear(id);
        restarting_backups.clear(id);
    }
    const std::string epoch = known.qemu->has_option("-incoming") ? arrivals.text(id) : "";
    if (!epoch.empty()) {
        vm.run_state = RunState::paused;
        vm.handover = {std::strtoull(epoch.c_str(), nullptr, 10),
                       value_of(view.marks, id) == epoch + " " + view.cluster.self};
        vm.handover->has_never_run = true;
        if (!desired || !vmguard::is_ours(*desired) || known.unowned_at == Instant())
            known.unowned_at = boot_now();
        // qm may have resumed a copy whose monitor is busy.
        const Duration lag = known.status.empty() ? memory_arrives : mark_lags;
        vm.handover->is_up_to_date = vm.handover->complete || view.read > known.unowned_at + lag;
        if (known.status == "inmigrate" && boot_now() - known.unowned_at >= memory_arrives) {
            context.log("vm=" + id + " migration=failed why=\"the last of its memory is lost\"");
            vm.run_state = RunState::crashed;
        }
    }
    const bool departs = departures.has(id);
    if (departs) {
        vm.run_state = paused_departures.has(id) ? RunState::paused : RunState::running;
        vm.is_halted = is_of(known.status) == RunState::paused || known.status == "finish-migrate";
        // qm's log has no figure for what remains.
        const auto migration = migration_of(id, 300ms);
        if (migration && migration->runs) vm.migration = migration->progress;
    }
    // The guest may have run on the target, so this memory is of no use.
    if (known.status == "postmigrate" && !is_filed && !departs && !vm.handover)
        vm.run_state = RunState::crashed;
    // A backup, a snapshot or a migration may keep the monitor busy.
    if (departs || vm.handover || guest.settings.contains("lock")) known.answered = boot_now();
    vm.is_silent = known.is_silent = boot_now() - known.answered >= vmguard::qemu_silence_timeout;
    vm.fault = fault_of(known.status);
    vm.has_job = is_locked_by_task(view.cluster, id) && guest.settings.at("lock") != "migrate";
    vm.interrupted = vm.run_state == RunState::paused && !departs && interruptions.has(id);
    known.may_have_migrated =
        !vm.handover && (is_filed || departs || known.status == "postmigrate");
    if (!is_filed && !departs && !vm.handover) vm.registered_on = guest.node;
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
    const auto may_chain = MayChain(context.is_cluster_upgraded());
    const ContainerLister::Result lxc = containers_.take(context, view, guarded);
    if (lxc.error) return {.asked = asked, .error = lxc.error};
    std::map<std::string, vmguard::ListedVm> all = lxc.containers;
    for (const auto& [id, known] : known_) {
        if (!known.qemu && all.contains(id)) continue;
        vmguard::ListedVm& vm = all[id] = listed(context, view, id);
        add_admission(vm, known.qemu.has_value());
        add_shared_departure(vm);
    }
    for (auto& [id, vm] : all) {
        const Guest& guest = view.cluster.guest(id);
        vm.marked =
            guarded.contains(id) && (guest.node != view.cluster.self ||
                                     protecting_arguments(guest.settings, may_chain).empty());
        if (vm.run_state != RunState::off || !vm.defined.empty())
            listing.vms.push_back(std::move(vm));
    }
    std::sort(listing.vms.begin(), listing.vms.end(),
              [](const auto& a, const auto& b) { return a.uuid < b.uuid; });
    const auto desired = context.desired();
    listing.start_blocker = hold_of(view, desired ? *desired : wire::DesiredState{}, asked);
    listing.memory = memory_of(view.cluster, listing.vms, lxc);
    listing.vcpus = static_cast<std::uint16_t>(std::thread::hardware_concurrency());
    return listing;
}

}  // namespace inquest::proxmox

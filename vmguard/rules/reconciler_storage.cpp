// Connects the storage probes with the VMs and with the status report.
#include "heartbeat/core/settings/path_failover.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"
#include "vmguard/domain/restart_reason.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::vmguard {
namespace {

/// A power-off for failed storage and the check of its writes take a second or two.
constexpr Duration storage_release_patience = std::chrono::seconds(10);
/// A migration to this node ends after such a doubt. That costs little, so it needs no timeout.
constexpr Duration arrival_doubt_max = std::chrono::seconds(5);
/// An unanswered check of a container that nothing else speaks against is repeated this late.
constexpr Duration mapping_check_interval = std::chrono::seconds(30);
/// Far below the 30 s after which Ceph drops the watch of a client that is only cut off.
constexpr Duration routine_check_interval = std::chrono::seconds(8);
/// Each check runs a program, and one late read makes all containers due.
constexpr std::ptrdiff_t mapping_checks_max = 4;

/// Only such a VM can need a recovery.
bool may_use_disks(const LocalVm& vm) {
    return vm.desired && is_ours(*vm.desired) && may_have_begun(vm);
}

/// Pre: the VM has a fault.
wire::DiskFault as_unreadable(const LocalVm& vm, Instant now) {
    wire::DiskFault fault = *vm.disk_fault;
    if (now >= after(vm.disks_were_sound, arrival_doubt_max))
        fault.state = std::max(fault.state, wire::DiskFault::State::failed);
    return fault;
}

/// The VM is to leave this node, is powered off, and cannot be released. A power-off that has not
/// ended its process may have waited for the destination first.
bool outlasts_power_off(const LocalVm& vm, const wire::VmStatus& seen, Instant now) {
    const bool is_stuck =
        seen.state == wire::VmState::stopping || seen.state == wire::VmState::unknown;
    if (!is_stuck || vm.desired->goal == wire::VmGoal::run) return false;
    if (!vm.is_active() && !vm.pending.may_change_state())
        return now >= after(std::max(vm.desired_since, vm.changed), storage_release_patience);
    return vm.in<phase::PoweringOff>() && vm.desired->goal == wire::VmGoal::leave &&
           vm.desired->move.request.cause == MoveCause::storage &&
           now >= after(vm.desired_since, destination_report_timeout + storage_release_patience);
}

/// Reads may pass a write that is stuck. Only a VM that is to run is worth a fencing.
bool has_hung_writes(const LocalVm& vm, Duration timeout, Instant now) {
    return vm.desired && is_ours(*vm.desired) && !vm.desired->is_stopped &&
           vm.desired->goal != wire::VmGoal::stop && vm.may_have_writes_in_flight() &&
           vm.writes.stuck_for(now) >= timeout + path_failover_allowance;
}

/// A container runs on after Ceph has blocked its node, but Linux never renews a watch that Ceph
/// has refused (rbd_reregister_watch). A refused read counts as the first check.
void check_mapped_images(LocalVm& vm, Instant now, Tasks& tasks) {
    MappingCheck& last = vm.storage.last_check;
    const Instant due =
        vm.storage.mapping_check.value_or(after(last.asked, routine_check_interval));
    if (now < due || vm.disk_fault || !vm.is_active() || vm.pending.may_change_state()) return;
    if (std::exchange(vm.storage.is_checking_images, true)) return;
    last = {.asked = now,
            .definition = vm.actual->live,
            .is_routine = !vm.storage.mapping_check,
            .was_watched = last.was_watched && last.definition == vm.actual->live,
            .has_gap = last.has_gap};
    tasks.image_checks[vm.uuid] = vm.actual->live;
}

/// A read that hangs may miss a block that comes and goes. But a mapping that was only cut off
/// lacks its watch too, until its next retransmission, which may be as far off as the outage was
/// long.
void plan_mapping_check(LocalVm& vm, Instant now) {
    if (vm.storage.blocklisted > 0) return;
    const Instant due = after(now, std::min(now - vm.disks_were_sound, retransmission_pause_max));
    vm.storage.mapping_check = std::max(vm.storage.mapping_check.value_or(due), due);
}

/// Two checks of the blocklist keep their distance, in which a client can renew its watch.
void resume_at_once(LocalVm& vm) {
    if (vm.actual && vm.actual->run_state == ListedVm::RunState::io_error &&
        vm.storage.blocklisted == 0)
        vm.storage.resumed = Instant();
}

}  // namespace

void Reconciler::located(const VmUuid& uuid, std::vector<domain::ProbedDisk> disks) {
    storage_probes_.located(uuid, std::move(disks));
}

void Reconciler::read_disk(const domain::DiskProbe& probe, const domain::DiskRead& result,
                           const Clocks& now) {
    const std::vector<VmUuid> returned = storage_probes_.take(probe, result, now.now);
    if (!returned.empty()) identities_.repeat_questions(probe.disk);
    for (const VmUuid& uuid : returned) examinations_.note_return(uuid, now.now);
    // Only the blocklist fails the read of an image.
    if (!probe.disk.is_rbd || result.outcome != domain::DiskRead::Outcome::failed) return;
    for (auto& [uuid, entry] : entries_) {
        if (examinations_.restart_reason(uuid) != domain::container_restart_reason) continue;
        entry.vm.storage.blocklisted = 1;
        entry.vm.storage.mapping_check = after(now.now, storage_retry_interval);
    }
}

void Reconciler::checked_images(const VmUuid& uuid, Blocklisted found, const Clocks& now) {
    StorageErrors& storage = entry(uuid).vm.storage;
    const bool is_container =
        examinations_.restart_reason(uuid) == domain::container_restart_reason;
    storage.is_checking_images = false;
    next_ = now.now;
    MappingCheck& last = storage.last_check;
    const bool is_routine = std::exchange(last.is_routine, false);
    const bool had_gap = std::exchange(last.has_gap, is_routine && found == Blocklisted::unknown);
    if (last.has_gap) return;
    const bool was_watched = std::exchange(last.was_watched, found == Blocklisted::no);
    // Ceph blocks a whole address, so one guest that it has shut out casts doubt on all.
    if (found == Blocklisted::yes && (was_watched || !is_container)) {
        // A failed check has met either the block or an outage, after which a watch may return.
        const Instant due = had_gap ? after(now.now, retransmission_pause_max) : now.now;
        for (auto& [other, one] : entries_)
            one.vm.storage.mapping_check = one.vm.storage.mapping_check.value_or(due);
    }
    if (is_routine) return;
    if (found == Blocklisted::yes)
        ++storage.blocklisted;
    else if (found == Blocklisted::no || !is_container)
        storage.blocklisted = 0;
    else
        storage.blocklisted = std::min(storage.blocklisted, blocklist_checks - 1);
    if (found == Blocklisted::no) storage.mapping_check.reset();
    if (storage.mapping_check)
        storage.mapping_check = after(
            now.now, storage.blocklisted > 0 ? storage_retry_interval : mapping_check_interval);
}

/// A short block fits between two reads, and a container shows no I/O error. The oldest one has
/// met every block, so the guard checks it as a routine.
void Reconciler::check_mappings(Instant now, Tasks& tasks) {
    const auto open_checks = std::ranges::count_if(
        entries_, [](const auto& one) { return one.second.vm.storage.is_checking_images; });
    LocalVm* oldest = nullptr;
    for (auto& [uuid, entry] : entries_) {
        LocalVm& vm = entry.vm;
        if (examinations_.restart_reason(uuid) != domain::container_restart_reason) continue;
        if (vm.disk_fault || !vm.is_active()) vm.storage.last_check.was_watched = false;
        if (vm.storage.mapping_check) {
            if (open_checks + std::ssize(tasks.image_checks) < mapping_checks_max)
                check_mapped_images(vm, now, tasks);
        } else if (vm.running_since && storage_probes_.has_rbd_image(uuid) &&
                   (oldest == nullptr || vm.running_since < oldest->running_since)) {
            oldest = &vm;
        }
    }
    if (oldest != nullptr) check_mapped_images(*oldest, now, tasks);
}

void Reconciler::counted_writes(const VmUuid& uuid, const domain::WriteCounts& counts) {
    storage_probes_.counted(uuid, counts);
}

void Reconciler::checked_queues(const VmUuid& uuid, const domain::BusyQueues& queues) {
    storage_probes_.checked(uuid, queues);
}

void Reconciler::examined_images(const std::vector<wire::VmFault>& faults) {
    full_pools_.clear();
    for (const wire::VmFault& fault : faults) {
        if (fault.what == wire::VmFault::What::full_pool) full_pools_[fault.vm] = fault.about;
    }
}

void Reconciler::probe_storages(Instant now, Tasks& tasks) {
    if (!desired_) return;
    std::vector<const LocalVm*> guarded;
    for (auto& [uuid, entry] : entries_) {
        entry.vm.is_pool_full = full_pools_.contains(uuid);
        if (entry.vm.desired) guarded.push_back(&entry.vm);
    }
    // A storage cut may come at any moment now, and the successor starts right after it.
    if (desired_->level >= 5 && unrenewed_for(now) >= renewal_gap_max) {
        storage_probes_.read_running(guarded, now, tasks);
        next_ = std::min(next_, after(now, cut_off_probe_interval));
    }
    storage_probes_.step(guarded, desired_->storage_timeout, now, tasks);
    for (auto& [uuid, entry] : entries_) {
        LocalVm& vm = entry.vm;
        const bool had_fault = vm.disk_fault.has_value();
        vm.disk_fault = vm.desired ? storage_probes_.fault_of(vm, desired_->storage_timeout, now)
                                   : std::nullopt;
        if (had_fault && !vm.disk_fault) {
            resume_at_once(vm);
            plan_mapping_check(vm, now);
        }
        if (!vm.disk_fault) vm.disks_were_sound = now;
        vm.has_lost_disks = desired_->level >= 5 && storage_probes_.has_lost_disks(vm, now);
        const bool is_lost =
            vm.disk_fault && vm.disk_fault->state != wire::DiskFault::State::doubtful;
        if (!is_lost && has_hung_writes(vm, desired_->storage_timeout, now))
            vm.disk_fault = {uuid, wire::DiskFault::State::hung, storage_probes_.storage_of(uuid),
                             "the writes of an ended QEMU hang"};
    }
    check_mappings(now, tasks);
}

void Reconciler::add_storage_status(wire::GuardStatus& status, Instant now) const {
    using Fault = wire::DiskFault::State;
    for (wire::VmStatus& seen : status.vms) {
        const LocalVm& vm = entries_.at(seen.uuid).vm;
        if (!vm.disk_fault || !may_use_disks(vm)) continue;
        wire::DiskFault& fault = status.disk_faults.emplace_back(*vm.disk_fault);
        if (fault.state == Fault::failed && outlasts_power_off(vm, seen, now))
            fault.state = Fault::hung;
        if (fault.state != Fault::doubtful && seen.storage.empty())
            seen.storage = wire::sanitize(fault.storage, wire::guard_storage_bytes_max);
    }
    for (const auto& [uuid, entry] : entries_) {
        if (entry.vm.disk_fault && !may_use_disks(entry.vm))
            status.unreadable.push_back(as_unreadable(entry.vm, now));
        if (entry.vm.desired && entry.vm.desired->is_disk_doubted &&
            storage_probes_.is_readable(uuid, desired_->storage_timeout, now))
            status.readable.push_back(uuid);
    }
    if (!status.readable.empty())
        status.written = storage_probes_.written(status.readable, desired_->storage_timeout, now);
}

}  // namespace inquest::vmguard

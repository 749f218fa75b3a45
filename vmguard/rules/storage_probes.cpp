#include "vmguard/rules/storage_probes.hpp"

#include "heartbeat/core/settings/path_failover.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"
#include "vmguard/rules/local_vm.hpp"
#include "vmguard/rules/tasks.hpp"

#include <algorithm>
#include <utility>

namespace inquest::vmguard {
namespace {

using ReadOutcome = domain::DiskRead::Outcome;

/// A mount may change while the definition stays.
constexpr Duration disk_search_interval = std::chrono::minutes(1);
/// Proxmox VE names the disks of another node's VM only after its next survey.
constexpr Duration empty_search_interval = std::chrono::seconds(5);
constexpr std::size_t disk_searches_at_once = 16;
/// The guard steps once a second. After a longer gap it has stood still itself.
constexpr Duration probe_step_gap_max = std::chrono::seconds(4);
/// A round begins with the first step after its time, and its read may take as long as a round.
constexpr Duration good_read_lifetime = 2 * storage_probe_interval + std::chrono::seconds(1);
/// TCP doubles the pause between its retransmissions up to this time (TCP_RTO_MAX).
constexpr Duration retransmission_pause_max = std::chrono::minutes(2);
/// A disk's slowest read no longer counts after this time without a similar one.
constexpr Duration late_read_lifetime = std::chrono::minutes(2);

/// Evidence that begins later is not affected.
void interrupt_evidence(std::optional<Instant>& good_since, Instant now) {
    if (good_since <= now) good_since.reset();
}

/// A missing disk alone is no fault: QEMU may still have it open.
bool has_io_error(const LocalVm& vm) {
    return vm.actual && vm.actual->run_state == ListedVm::RunState::io_error;
}

}  // namespace

bool StorageProbes::Disk::is_silent(Instant failure, Duration timeout, Instant now) const {
    if (bad_since && last.hides_writes) return true;
    if (!asked || now - *asked < storage_probe_interval) return false;
    if (*asked + storage_probe_interval <= after(failure, timeout)) return true;
    // After the timeout a slow disk may take its usual time, or each read would cancel the move.
    return answered_late <= failure || now - *asked > 2 * slowest;
}

bool StorageProbes::Storage::has_late_read(Instant now) const {
    return std::ranges::any_of(disks, [&](const auto& one) {
        return one.second.asked && now - *one.second.asked >= storage_probe_interval;
    });
}

bool StorageProbes::Storage::has_failed_read() const {
    const auto last = disks.find(turn);
    return last != disks.end() && last->second.last.outcome == ReadOutcome::failed;
}

void StorageProbes::step(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks) {
    if (stepped_ && now - *stepped_ > probe_step_gap_max) forget_evidence(now);
    stepped_ = now;
    search(vms, now, tasks);
    if (now < next_round_) return;
    next_round_ = after(now, storage_probe_interval);
    if (std::exchange(has_new_disks_, false)) follow_disks();
    read_round(vms, now, tasks);
}

void StorageProbes::search(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks) {
    for (const LocalVm* vm : vms) {
        Vm& known = vms_[vm->uuid];
        if (!vm->has_definition() || known.search_due == never) continue;
        if (known.digest == vm->text.digest && now < known.search_due) continue;
        if (tasks.disk_searches.size() >= disk_searches_at_once) continue;
        known.digest = vm->text.digest;
        known.search_due = never;
        tasks.disk_searches[vm->uuid] = vm->text.definition;
    }
    if (vms_.size() == vms.size()) return;
    std::set<VmUuid> guarded;
    for (const LocalVm* vm : vms) guarded.insert(vm->uuid);
    std::erase_if(vms_, [&](const auto& one) { return !guarded.contains(one.first); });
    has_new_disks_ = true;
}

void StorageProbes::located(const VmUuid& vm, std::vector<domain::ProbedDisk> disks) {
    const auto known = vms_.find(vm);
    if (known == vms_.end()) return;
    known->second.search_due = after(stepped_.value_or(Instant()),
                                     disks.empty() ? empty_search_interval : disk_search_interval);
    has_new_disks_ = has_new_disks_ || known->second.disks != disks;
    known->second.disks = std::move(disks);
}

void StorageProbes::follow_disks() {
    std::set<domain::ProbedDisk> used;
    for (const auto& [uuid, vm] : vms_) used.insert(vm.disks.begin(), vm.disks.end());
    for (auto& [name, storage] : storages_)
        std::erase_if(storage.disks, [&](const auto& one) { return !used.contains(one.first); });
    for (const domain::ProbedDisk& disk : used) storages_[disk.storage].disks.try_emplace(disk);
    std::erase_if(storages_, [](const auto& one) { return one.second.disks.empty(); });
}

void StorageProbes::forget_evidence(Instant now) {
    for (auto& [name, storage] : storages_) {
        interrupt_evidence(storage.good_since, now);
        for (auto& [place, disk] : storage.disks) {
            if (disk.asked) disk.asked = now;
            if (disk.bad_since) disk.bad_since = now;
        }
    }
}

void StorageProbes::read_in_turn(Storage& storage, Instant now, Tasks& tasks) {
    const auto last = storage.disks.find(storage.turn);
    if (last != storage.disks.end() && last->second.asked) return;
    auto next = storage.disks.upper_bound(storage.turn);
    if (next == storage.disks.end()) next = storage.disks.begin();
    storage.turn = next->first;
    if (next->second.asked) return;
    next->second.asked = now;
    tasks.disk_reads.push_back(next->first);
}

void StorageProbes::read_round(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks) {
    std::set<std::string> failing;
    for (auto& [name, storage] : storages_) {
        const bool is_late = storage.has_late_read(now);
        if (is_late) interrupt_evidence(storage.good_since, now);
        if (is_late || storage.has_failed_read()) failing.insert(name);
        read_in_turn(storage, now, tasks);
    }
    for (const LocalVm* vm : vms) {
        for (const domain::ProbedDisk& place : vms_.at(vm->uuid).disks) {
            Disk& disk = storages_.at(place.storage).disks.at(place);
            const bool is_suspect =
                failing.contains(place.storage) || disk.bad_since || has_io_error(*vm);
            const bool is_due = is_ours(*vm->desired) ? is_suspect : vm->desired->is_disk_doubted;
            if (!is_due || disk.asked) continue;
            disk.asked = now;
            tasks.disk_reads.push_back(place);
        }
    }
}

void StorageProbes::take(const domain::ProbedDisk& place, const domain::DiskRead& result,
                         Instant now) {
    if (find(place) == nullptr) return;
    Storage& storage = storages_.at(place.storage);
    Disk& disk = storage.disks.at(place);
    const Instant asked = std::exchange(disk.asked, std::nullopt).value_or(now);
    const bool is_bad =
        result.outcome == ReadOutcome::failed || result.outcome == ReadOutcome::missing;
    // An old failure says nothing about the time in which the disk was not read.
    const bool goes_on = disk.bad_since && asked - disk.answered < good_read_lifetime;
    disk.bad_since = !is_bad ? std::nullopt : goes_on ? disk.bad_since : asked;
    disk.last = result;
    disk.answered = now;
    const bool is_late = now - asked >= storage_probe_interval;
    if (asked - disk.slowest_seen > late_read_lifetime) disk.slowest = Duration::zero();
    if (is_late) {
        disk.answered_late = now;
        disk.slowest = std::max(disk.slowest, now - asked);
        if (2 * (now - asked) >= disk.slowest) disk.slowest_seen = now;
    }
    if (is_late || result.outcome == ReadOutcome::failed)
        interrupt_evidence(storage.good_since, now);
    // A soft mount reports a silent server by an error.
    if ((is_late || result.hides_writes) && !storage.silent_since) storage.silent_since = asked;
    if (result.outcome != ReadOutcome::good) return;
    // When a server returns, another node's next retransmission may be as far off as the outage
    // was long. That node must not be fenced for it.
    if (const auto since = std::exchange(storage.silent_since, std::nullopt))
        storage.good_since = std::max(storage.good_since.value_or(now),
                                      after(now, std::min(now - *since, retransmission_pause_max)));
    else if (!storage.good_since)
        storage.good_since = asked;
}

const StorageProbes::Disk* StorageProbes::find(const domain::ProbedDisk& place) const {
    const auto storage = storages_.find(place.storage);
    if (storage == storages_.end()) return nullptr;
    const auto disk = storage->second.disks.find(place);
    return disk == storage->second.disks.end() ? nullptr : &disk->second;
}

std::optional<wire::DiskFault> StorageProbes::fault_of(const LocalVm& vm, Duration timeout,
                                                       Instant now) const {
    using Fault = wire::DiskFault::State;
    const auto known = vms_.find(vm.uuid);
    if (known == vms_.end()) return std::nullopt;
    std::optional<wire::DiskFault> worst;
    Instant first_failure = never;
    for (const domain::ProbedDisk& place : known->second.disks) {
        const Disk* disk = find(place);
        if (disk == nullptr) continue;
        const Duration open = disk->asked ? now - *disk->asked : Duration::zero();
        const bool counts = disk->last.outcome == ReadOutcome::failed || has_io_error(vm);
        const bool fails = disk->bad_since && counts &&
                           disk->asked.value_or(now) - disk->answered < good_read_lifetime;
        if (!fails && open < storage_probe_interval) continue;
        const bool has_failed = fails && disk->answered - *disk->bad_since >= timeout;
        if (has_failed) first_failure = std::min(first_failure, *disk->bad_since);
        const bool hangs = open >= (place.is_on_san ? timeout + path_failover_allowance : timeout);
        // A power-off that cannot free the VM would only cost the guest its memory.
        const bool needs_fence = hangs || (has_failed && disk->last.hides_writes);
        const Fault state = needs_fence  ? Fault::hung
                            : has_failed ? Fault::failed
                                         : Fault::doubtful;
        if (worst && worst->state >= state) continue;
        const std::string why = fails && !hangs ? disk->last.why : "reads hang";
        worst = {vm.uuid, state, wire::sanitize(place.storage, wire::storage_name_bytes_max),
                 wire::sanitize(why, wire::guard_why_bytes_max)};
    }
    if (!worst || worst->state != Fault::failed) return worst;
    // A silent disk answers or counts as hung before the VM is powered off.
    for (const domain::ProbedDisk& place : known->second.disks) {
        const Disk* disk = find(place);
        if (disk != nullptr && disk->is_silent(first_failure, timeout, now))
            worst->state = Fault::doubtful;
    }
    return worst;
}

std::string StorageProbes::storage_of(const VmUuid& vm) const {
    const auto known = vms_.find(vm);
    if (known == vms_.end() || known->second.disks.empty()) return "its storage";
    std::set<std::string> seen;
    std::string names;
    for (const domain::ProbedDisk& disk : known->second.disks) {
        if (seen.insert(disk.storage).second) names += (names.empty() ? "" : " or ") + disk.storage;
    }
    return wire::sanitize(names, wire::storage_name_bytes_max);
}

bool StorageProbes::is_readable(const VmUuid& vm, Duration timeout, Instant now) const {
    const auto known = vms_.find(vm);
    if (known == vms_.end() || known->second.disks.empty()) return false;
    return std::ranges::all_of(known->second.disks, [&](const domain::ProbedDisk& place) {
        const Disk* disk = find(place);
        if (disk == nullptr) return false;
        const Storage& storage = storages_.at(place.storage);
        return disk->last.outcome == ReadOutcome::good &&
               now - disk->answered < good_read_lifetime && !storage.has_late_read(now) &&
               storage.good_since && now - *storage.good_since >= timeout;
    });
}

}  // namespace inquest::vmguard

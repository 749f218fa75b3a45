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
/// Each open read holds a thread. These bound the fresh ones of one disk, and of one storage.
constexpr std::size_t disk_rereads_max = 7;
constexpr std::size_t storage_rereads_max = 64;
/// With so many open reads on a storage, the node begins none that only serves placement.
constexpr std::size_t spare_reads_max = 128;

/// Evidence that begins later is not affected.
void interrupt_evidence(std::optional<Instant>& good_since, Instant now) {
    if (good_since <= now) good_since.reset();
}

/// A missing disk alone is no fault: QEMU may still have it open.
bool has_io_error(const LocalVm& vm) {
    return vm.actual && vm.actual->run_state == ListedVm::RunState::io_error;
}

bool needs_login(const LocalVm& vm) {
    return !vm.is_active() && !(is_ours(*vm.desired) && may_have_begun(vm));
}

}  // namespace

bool has_working_guest(const LocalVm& vm) {
    return is_ours(*vm.desired) && vm.is_active() && !has_io_error(vm);
}

Duration StorageProbes::Disk::silence(Instant now) const {
    return open.empty() ? Duration::zero() : now - open.begin()->second;
}

bool StorageProbes::Disk::is_in_doubt(Instant now) const {
    return is_late(now) || last.outcome == ReadOutcome::failed || last.awaits_login;
}

/// The first comes in time to prevent the verdict. Then the pauses double.
bool StorageProbes::Disk::needs_fresh_read(Duration timeout, Instant now) const {
    if (open.empty() || open.size() > disk_rereads_max) return false;
    const Instant newest = open.rbegin()->second;
    return now - newest >= std::max(timeout / 2, newest - open.begin()->second);
}

bool StorageProbes::Disk::answers_since(Instant since, Instant now) const {
    if (began < since || (bad_since && last.hides_writes)) return false;
    // A disk that is steadily slow has an open read nearly all the time.
    return !is_late(now) || silence(now) <= 2 * (answered - began);
}

bool StorageProbes::Storage::has_late_read(Instant now) const {
    return std::ranges::any_of(disks, [&](const auto& one) { return one.second.is_late(now); });
}

bool StorageProbes::Storage::take(const domain::DiskRead& result, Instant asked, Instant now) {
    const bool is_late = now - asked >= storage_probe_interval;
    if (is_late || result.outcome == ReadOutcome::failed) interrupt_evidence(good_since, now);
    // A soft mount reports a silent server by an error.
    if (is_late || result.hides_writes)
        silent_since = std::min(silent_since.value_or(asked), asked);
    if (result.outcome != ReadOutcome::good) return false;
    // When a server returns, another node's next retransmission may be as far off as the outage
    // was long. That node must not be fenced for it.
    const auto since = std::exchange(silent_since, std::nullopt);
    if (since)
        good_since = std::max(good_since.value_or(now),
                              after(now, std::min(now - *since, retransmission_pause_max)));
    else if (!good_since)
        good_since = asked;
    return since.has_value();
}

Instant StorageProbes::Storage::doubted_since(Instant now) const {
    Instant since = never;
    for (const auto& [place, disk] : disks) {
        if (disk.is_in_doubt(now))
            since = std::min(
                since, disk.is_late(now) ? now - disk.silence(now) : disk.bad_since.value_or(now));
    }
    return since;
}

void StorageProbes::step(const std::vector<const LocalVm*>& vms, Duration timeout, Instant now,
                         Tasks& tasks) {
    if (stepped_ && now - *stepped_ > probe_step_gap_max) forget_evidence(now);
    stepped_ = now;
    search(vms, now, tasks);
    if (now < next_round_) return;
    next_round_ = after(now, storage_probe_interval);
    if (std::exchange(has_new_disks_, false)) follow_disks(now);
    read_suspects(vms, now, tasks);
    read_storages(timeout, now, tasks);
    for (const LocalVm* vm : vms) {
        check_queues(*vm, now, tasks);
        count_writes(*vm, timeout, now, tasks);
    }
}

void StorageProbes::read_running(const std::vector<const LocalVm*>& vms, Instant now,
                                 Tasks& tasks) {
    if (now < next_running_round_) return;
    next_running_round_ = after(now, cut_off_probe_interval);
    for (const LocalVm* vm : vms) {
        if (!vm->is_active() || vm->actual->run_state != ListedVm::RunState::running ||
            !vms_.contains(vm->uuid))
            continue;
        for (const domain::ProbedDisk& place : vms_.at(vm->uuid).disks) {
            if (find(place) != nullptr && find(place)->open.empty()) begin_read(place, now, tasks);
        }
    }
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

void StorageProbes::follow_disks(Instant now) {
    std::set<domain::ProbedDisk> used;
    for (const auto& [uuid, vm] : vms_) used.insert(vm.disks.begin(), vm.disks.end());
    for (auto& [name, storage] : storages_) {
        // The late read may lie on a mount that has been replaced, and never end.
        if (storage.has_late_read(now) && !storage.silent_since) storage.silent_since = now;
        std::erase_if(storage.disks, [&](const auto& one) { return !used.contains(one.first); });
    }
    for (const domain::ProbedDisk& disk : used) storages_[disk.storage].disks.try_emplace(disk);
    std::erase_if(storages_, [](const auto& one) { return one.second.disks.empty(); });
}

void StorageProbes::forget_evidence(Instant now) {
    for (auto& [uuid, vm] : vms_) vm.wait.queues.clear();
    for (auto& [name, storage] : storages_) {
        interrupt_evidence(storage.good_since, now);
        for (auto& [place, disk] : storage.disks) {
            for (auto& [number, began] : disk.open) began = now;
            if (disk.bad_since) disk.bad_since = now;
        }
    }
}

void StorageProbes::begin_read(const domain::ProbedDisk& place, Instant now, Tasks& tasks) {
    storages_.at(place.storage).disks.at(place).open[++last_read_] = now;
    tasks.disk_reads.push_back({place, last_read_});
}

void StorageProbes::read_in_turn(Storage& storage, Instant now, Tasks& tasks) {
    const auto last = storage.disks.find(storage.turn);
    if (last != storage.disks.end() && last->second.silence(now) > Duration::zero()) return;
    auto next = storage.disks.upper_bound(storage.turn);
    if (next == storage.disks.end()) next = storage.disks.begin();
    storage.turn = next->first;
    if (next->second.open.empty()) begin_read(next->first, now, tasks);
}

void StorageProbes::read_afresh(Storage& storage, Duration timeout, Instant now, Tasks& tasks) {
    std::size_t fresh = 0;
    for (const auto& [place, disk] : storage.disks)
        fresh += disk.open.empty() ? 0 : disk.open.size() - 1;
    for (const auto& [place, disk] : storage.disks) {
        if (!disk.needs_fresh_read(timeout, now)) continue;
        // Each disk gets one before its verdict.
        if (fresh++ < storage_rereads_max || disk.open.size() == 1) begin_read(place, now, tasks);
    }
}

void StorageProbes::read_storages(Duration timeout, Instant now, Tasks& tasks) {
    for (auto& [name, storage] : storages_) {
        if (storage.doubted_since(now) == never) storage.written.reset();
        if (now >= after(storage.last_write, timeout / 2)) storage.writing_since.reset();
        if (storage.has_late_read(now)) interrupt_evidence(storage.good_since, now);
        read_afresh(storage, timeout, now, tasks);
        read_in_turn(storage, now, tasks);
    }
}

void StorageProbes::read_suspects(const std::vector<const LocalVm*>& vms, Instant now,
                                  Tasks& tasks) {
    std::map<std::string, Instant> doubted;
    std::map<std::string, std::size_t> open;
    for (const auto& [name, storage] : storages_) {
        doubted[name] = storage.doubted_since(now);
        std::size_t& count = open[name];
        for (const auto& [place, disk] : storage.disks) count += disk.open.size();
    }
    // One good read clears a disk of its storage's trouble.
    const auto is_unclear = [&](const domain::ProbedDisk& place) {
        const Instant since = doubted.at(place.storage);
        return since != never && open.at(place.storage) < spare_reads_max &&
               (find(place)->began < since || find(place)->is_in_doubt(now));
    };
    const auto is_suspect = [&](const domain::ProbedDisk& place) {
        return doubted.at(place.storage) != never || find(place)->bad_since;
    };
    for (const LocalVm* vm : vms) {
        const std::vector<domain::ProbedDisk>& disks = vms_.at(vm->uuid).disks;
        const bool is_needed = is_ours(*vm->desired) || vm->desired->goal == wire::VmGoal::arrive;
        const bool are_due = vm->desired->is_disk_doubted || has_io_error(*vm) ||
                             (is_needed ? std::ranges::any_of(disks, is_suspect)
                                        : std::ranges::any_of(disks, is_unclear));
        if (!are_due) continue;
        for (const domain::ProbedDisk& place : disks) {
            if (!find(place)->open.empty()) continue;
            begin_read(place, now, tasks);
            ++open.at(place.storage);
        }
    }
}

std::vector<VmUuid> StorageProbes::take(const domain::DiskProbe& probe,
                                        const domain::DiskRead& result, Instant now) {
    if (find(probe.disk) == nullptr) return {};
    Storage& storage = storages_.at(probe.disk.storage);
    Disk& disk = storage.disks.at(probe.disk);
    const Instant asked = now - disk.silence(now);
    const bool had_stopped = !disk.answers_since(Instant(), now);
    const auto read = disk.open.extract(probe.number);
    const auto newer = disk.open.upper_bound(probe.number);
    // Only a success outdates the reads that it has overtaken.
    if (!read || (newer != disk.open.begin() && result.outcome != ReadOutcome::good)) return {};
    disk.open.erase(disk.open.begin(), newer);
    const bool is_bad =
        result.outcome == ReadOutcome::failed || result.outcome == ReadOutcome::missing;
    // An old failure says nothing about the time in which the disk was not read.
    const bool goes_on = disk.bad_since && asked - disk.answered < good_read_lifetime;
    disk.bad_since = !is_bad ? std::nullopt : goes_on ? disk.bad_since : asked;
    disk.last = result;
    disk.was_good = disk.was_good || result.outcome == ReadOutcome::good;
    disk.began = read.mapped();
    disk.answered = now;
    if (had_stopped && result.outcome == ReadOutcome::good) disk.returned = now;
    if (!storage.take(result, asked, now)) return {};
    std::vector<VmUuid> users;
    for (const auto& [uuid, vm] : vms_) {
        if (std::ranges::count(vm.disks, probe.disk.storage, &domain::ProbedDisk::storage) > 0)
            users.push_back(uuid);
    }
    return users;
}

const StorageProbes::Disk* StorageProbes::find(const domain::ProbedDisk& place) const {
    const auto storage = storages_.find(place.storage);
    if (storage == storages_.end()) return nullptr;
    const auto disk = storage->second.disks.find(place);
    return disk == storage->second.disks.end() ? nullptr : &disk->second;
}

/// A guest that has yet to open its disks would fare like the reads.
bool StorageProbes::is_refuted(const LocalVm& vm, const std::string& name, Duration timeout,
                               Instant now) const {
    const auto storage = storages_.find(name);
    return storage != storages_.end() && storage->second.written > now - timeout &&
           has_working_guest(vm);
}

std::optional<StorageProbes::Verdict> StorageProbes::judge(const LocalVm& vm,
                                                           const domain::ProbedDisk& place,
                                                           Duration timeout, Instant now) const {
    using Fault = wire::DiskFault::State;
    const Disk* disk = find(place);
    if (disk == nullptr) return std::nullopt;
    const Duration silence = disk->silence(now);
    const bool counts = disk->last.outcome == ReadOutcome::failed || has_io_error(vm);
    const bool fails =
        disk->bad_since && counts && now - silence - disk->answered < good_read_lifetime;
    if (disk->last.awaits_login && !disk->is_late(now) && needs_login(vm))
        return Verdict{Fault::doubtful, "Ceph's monitors do not answer"};
    if (!fails && !disk->is_late(now)) return std::nullopt;
    if (is_refuted(vm, place.storage, timeout, now)) return std::nullopt;
    if (silence >= (place.is_on_san ? timeout + path_failover_allowance : timeout))
        return Verdict{Fault::hung, "reads hang"};
    if (!fails) return Verdict{Fault::doubtful, "reads hang"};
    if (disk->answered - *disk->bad_since < timeout)
        return Verdict{Fault::doubtful, disk->last.why};
    return Verdict{disk->last.hides_writes ? Fault::hung : Fault::failed, disk->last.why};
}

std::optional<wire::DiskFault> StorageProbes::fault_of(const LocalVm& vm, Duration timeout,
                                                       Instant now) const {
    using Fault = wire::DiskFault::State;
    const auto known = vms_.find(vm.uuid);
    if (known == vms_.end()) return std::nullopt;
    std::optional<wire::DiskFault> worst;
    Instant first_failure = never;
    Instant last_failure;
    for (const domain::ProbedDisk& place : known->second.disks) {
        const std::optional<Verdict> verdict = judge(vm, place, timeout, now);
        if (!verdict) continue;
        if (verdict->state == Fault::failed) {
            first_failure = std::min(first_failure, find(place)->bad_since.value_or(never));
            last_failure = std::max(last_failure, find(place)->began);
        }
        if (worst && worst->state >= verdict->state) continue;
        worst = {vm.uuid, verdict->state,
                 wire::sanitize(place.storage, wire::storage_name_bytes_max),
                 wire::sanitize(verdict->why, wire::guard_why_bytes_max)};
    }
    if (!worst) return write_fault_of(vm.uuid, timeout, now);
    if (worst->state != Fault::failed) return worst;
    // A power-off that cannot free the VM would only cost the guest its memory. When one disk
    // returns, the failed one may have returned with it.
    const auto answers = [&](const domain::ProbedDisk& place) {
        const Disk* disk = find(place);
        return is_refuted(vm, place.storage, timeout, now) ||
               (disk != nullptr && disk->returned <= last_failure &&
                disk->answers_since(after(first_failure, timeout), now));
    };
    if (!std::ranges::all_of(known->second.disks, answers)) worst->state = Fault::doubtful;
    return worst;
}

/// A cut may also hide a disk, or deny access to it.
bool StorageProbes::has_lost_disks(const LocalVm& vm, Instant now) const {
    if (!vms_.contains(vm.uuid)) return false;
    bool has_lost_one = false;
    for (const domain::ProbedDisk& place : vms_.at(vm.uuid).disks) {
        const Disk* disk = find(place);
        if (disk == nullptr) continue;
        const bool is_good = disk->last.outcome == ReadOutcome::good;
        const bool is_lost = disk->is_in_doubt(now) || (disk->was_good && !is_good);
        if (is_lost ? is_refuted(vm, place.storage, good_read_lifetime, now)
                    : is_good || disk->last.is_exempt)
            return false;
        has_lost_one = has_lost_one || is_lost;
    }
    return has_lost_one;
}

bool StorageProbes::has_rbd_image(const VmUuid& vm) const {
    const auto known = vms_.find(vm);
    return known != vms_.end() &&
           std::ranges::any_of(known->second.disks, &domain::ProbedDisk::is_rbd);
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
    const auto is_exempt = [&](const domain::ProbedDisk& place) {
        return find(place) != nullptr && find(place)->last.is_exempt;
    };
    if (known == vms_.end() || std::ranges::all_of(known->second.disks, is_exempt)) return false;
    return std::ranges::all_of(known->second.disks, [&](const domain::ProbedDisk& place) {
        const Disk* disk = find(place);
        if (disk == nullptr) return false;
        if (disk->last.is_exempt) return !disk->is_late(now);
        const Storage& storage = storages_.at(place.storage);
        return disk->last.outcome == ReadOutcome::good &&
               now - disk->answered < good_read_lifetime && !storage.has_late_read(now) &&
               storage.good_since && now - *storage.good_since >= timeout;
    });
}

}  // namespace inquest::vmguard

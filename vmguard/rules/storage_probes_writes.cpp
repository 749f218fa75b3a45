// What the requests of this node's guests say about their storages.
#include "heartbeat/core/settings/path_failover.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"
#include "vmguard/rules/local_vm.hpp"
#include "vmguard/rules/storage_probes.hpp"
#include "vmguard/rules/tasks.hpp"

#include <algorithm>
#include <utility>

namespace inquest::vmguard {
namespace {

/// The guard counts the writes of a sound guest six times in a timeout, and at least this often.
constexpr Duration write_count_interval_max = std::chrono::seconds(10);
/// A request that waits this long is late, and a check that is this old says nothing any more.
constexpr Duration request_patience = std::chrono::seconds(6);

bool has_written(const domain::ProbedDisk& disk, const domain::WriteCounts& before,
                 const domain::WriteCounts& later) {
    if (disk.target.empty() || !before.contains(disk.target) || !later.contains(disk.target))
        return false;
    const domain::WriteCount& first = before.at(disk.target);
    const domain::WriteCount& second = later.at(disk.target);
    return second.writes > first.writes && (!disk.is_cached || second.flushes > first.flushes);
}

/// A backup makes writes wait for its target, and a paused guest keeps its open requests.
bool would_await_only_storage(const LocalVm& vm) {
    return has_working_guest(vm) && vm.actual->run_state == ListedVm::RunState::running &&
           !vm.actual->has_job && !vm.is_pool_full;
}

}  // namespace

void StorageProbes::count_writes(const LocalVm& vm, Duration timeout, Instant now, Tasks& tasks) {
    Vm& known = vms_.at(vm.uuid);
    if (!has_working_guest(vm) || known.disks.empty()) return known.counts.clear();
    const auto is_in_doubt = [&](const auto& place) { return find(place)->is_in_doubt(now); };
    if (known.counting || (now < known.count_due && std::ranges::none_of(known.disks, is_in_doubt)))
        return;
    known.counting = now;
    known.count_due = after(now, std::min(timeout / 6, write_count_interval_max));
    tasks.write_counts.push_back(vm.uuid);
}

void StorageProbes::counted(const VmUuid& vm, const domain::WriteCounts& counts) {
    if (!vms_.contains(vm)) return;
    Vm& known = vms_.at(vm);
    const std::optional<Instant> asked = std::exchange(known.counting, std::nullopt);
    if (!asked || counts.empty()) return;
    // A first count shows nothing yet, and a queue may wait for a disk that no node watches.
    known.wait.is_due = !known.counts.empty() && std::ranges::all_of(counts, [&](const auto& one) {
        return std::ranges::count(known.disks, one.first, &domain::ProbedDisk::target) > 0;
    });
    if (known.wait.queues.empty()) known.wait.since = known.counted;
    for (const domain::ProbedDisk& place : known.disks) {
        const Disk* disk = find(place);
        if (disk == nullptr || !has_written(place, known.counts, counts)) continue;
        known.wait = {.checking = known.wait.checking};
        Storage& storage = storages_.at(place.storage);
        storage.last_write = std::max(storage.last_write, *asked);
        if (!storage.writing_since) storage.writing_since = asked;
        if (disk->is_in_doubt(known.counted) && disk->bad_since <= known.counted)
            storage.written = std::max(storage.written.value_or(known.counted), known.counted);
    }
    known.counts = counts;
    known.counted = *asked;
}

/// The storages of the VM on which no later count has shown a write of any guest.
std::vector<std::string> StorageProbes::unwritten(const Vm& vm, Instant since) const {
    std::set<std::string> names;
    for (const domain::ProbedDisk& place : vm.disks) {
        if (find(place) != nullptr && storages_.at(place.storage).last_write <= since)
            names.insert(place.storage);
    }
    return {names.begin(), names.end()};
}

/// While the guests of this node complete writes, the guard asks about no queue.
void StorageProbes::check_queues(const LocalVm& vm, Instant now, Tasks& tasks) {
    Vm& known = vms_.at(vm.uuid);
    Wait& wait = known.wait;
    const bool is_due = std::exchange(wait.is_due, false) || !wait.queues.empty();
    if (!would_await_only_storage(vm) || unwritten(known, wait.since).empty())
        return wait.queues.clear();
    if (!is_due || wait.checking) return;
    wait.checking = now;
    tasks.queue_checks.push_back(vm.uuid);
}

void StorageProbes::checked(const VmUuid& vm, const domain::BusyQueues& queues) {
    if (!vms_.contains(vm)) return;
    Wait& wait = vms_.at(vm).wait;
    const std::optional<Instant> asked = std::exchange(wait.checking, std::nullopt);
    if (!asked) return;
    if (wait.queues.empty()) wait = {.queues = queues, .since = *asked};
    wait.seen = *asked;
    std::erase_if(wait.queues, [&](const auto& queue) {
        return !queues.contains(queue.first) || queues.at(queue.first) != queue.second;
    });
}

std::optional<wire::DiskFault> StorageProbes::write_fault_of(const VmUuid& vm, Duration timeout,
                                                             Instant now) const {
    using Fault = wire::DiskFault::State;
    const Vm& known = vms_.at(vm);
    const Duration waited = known.wait.seen - known.wait.since;
    if (known.wait.queues.empty() || waited < request_patience ||
        now - known.wait.seen > request_patience)
        return std::nullopt;
    std::vector<std::string> suspects = unwritten(known, known.wait.since);
    if (suspects.empty()) return std::nullopt;
    for (std::string& name : suspects) name = wire::sanitize(name, wire::storage_name_bytes_max);
    if (std::ranges::any_of(known.disks, &domain::ProbedDisk::is_on_san))
        timeout += path_failover_allowance;
    return wire::DiskFault{vm, waited >= timeout ? Fault::hung : Fault::doubtful, suspects.front(),
                           "writes hang", suspects};
}

std::vector<std::string> StorageProbes::written(const std::vector<VmUuid>& vms, Duration timeout,
                                                Instant now) const {
    std::set<std::string> names;
    for (const VmUuid& vm : vms) {
        for (const domain::ProbedDisk& place : vms_.at(vm).disks) {
            const std::optional<Instant>& since = storages_.at(place.storage).writing_since;
            if (since && now - *since >= timeout)
                names.insert(wire::sanitize(place.storage, wire::storage_name_bytes_max));
        }
    }
    return {names.begin(), names.end()};
}

}  // namespace inquest::vmguard

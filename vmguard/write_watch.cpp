#include "vmguard/write_watch.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/journal_name.hpp"
#include "vmguard/rules/vm_record.hpp"
#include "vmguard/writes/cached_paths.hpp"
#include "vmguard/writes/drain.hpp"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace inquest::vmguard {
namespace {

/// A change of the listed VM renews its record at once. A QEMU that starts opens its disks without
/// such a change, so the next listing renews it once more.
constexpr Duration record_lasts = std::chrono::seconds(10);
/// A disk that QEMU opens again loses its lent lock.
constexpr Duration lent_locks_last = std::chrono::seconds(2);
constexpr Duration ended_vm_kept = std::chrono::minutes(10);

std::string write_lane(const VmUuid& uuid) { return "writes " + uuid_text(uuid); }

}  // namespace

std::optional<Error> WriteWatch::Records::update(const ListedVm& vm, writes::LendLocks lend) const {
    const std::string name = uuid_text(vm.uuid);
    for (const std::optional<Error>& error :
         {writes::record_cached_paths(cached_paths / name, vm.extra_disks),
          helpers.update(name, vm.pid, lend), disks.update(name, vm.pid, lend)}) {
        if (error) return error;
    }
    return std::nullopt;
}

/// The helpers come first, since they fill the cache that is written out.
std::optional<domain::PendingWrite> WriteWatch::Records::check(
    const std::string& vm, const std::vector<domain::Disk>& defined) const {
    if (auto why = helpers.end(vm)) return why;
    const auto recorded = disks.read(vm);
    const auto all = writes::with_cached_paths(cached_paths / vm, defined);
    if (!recorded || !all) return Error{"the record of its open disks cannot be read"};
    return writes::pending_writes(*recorded, *all);
}

void WriteWatch::Records::remove(const std::string& vm) const {
    helpers.remove(vm);
    files::remove_own_file(cached_paths / vm);
    disks.remove(vm);
}

WriteWatch::WriteWatch(const std::filesystem::path& run, StorageLanes& lanes, GuestStep& recording,
                       Log log)
    : records_{writes::OpenDiskRecords(run / "guard.open"),
               writes::HelperRecords(run / "guard.helpers"), run / "guard.cached"},
      lanes_(lanes),
      recording_(recording),
      log_(std::move(log)) {}

std::vector<VmUuid> WriteWatch::recorded_vms() const {
    std::vector<VmUuid> vms;
    for (const std::string& name : records_.disks.vms()) {
        if (const auto uuid = parse_uuid(name)) vms.push_back(*uuid);
    }
    return vms;
}

void WriteWatch::update_from(const ListedVm& vm, writes::LendLocks lend, Instant now) {
    if (!is_active(vm.run_state) || vm.pid == 0) return;
    if (!recordings_.contains(vm.uuid)) {
        std::erase_if(recordings_, [&](const auto& one) {
            return !one.second.is_running && now >= after(one.second.due, ended_vm_kept);
        });
    }
    Recording& last = recordings_[vm.uuid];
    const bool has_changed = last.vm != vm;
    if (last.is_running || (!has_changed && now < last.due)) return;
    last.vm = vm;
    const Duration lasts = lend == writes::LendLocks::yes ? lent_locks_last : record_lasts;
    last.due = has_changed ? now : after(now, lasts);
    last.is_running = true;
    record(vm, lend);
}

void WriteWatch::record(const ListedVm& vm, writes::LendLocks lend) {
    lanes_.take(write_lane(vm.uuid), [this, records = records_, vm, lend] {
        return [this, uuid = vm.uuid, name = vm.name, error = records.update(vm, lend)] {
            Recording& last = recordings_[uuid];
            last.is_running = false;
            recording_.record(name, error);
            if (std::exchange(last.error, error) != error && error)
                log_(fmt::format("vm={} disks=unrecorded why=\"{}\"", journal_name(uuid),
                                 error->message));
        };
    });
}

void WriteWatch::forget(const VmUuid& uuid) {
    lanes_.take(write_lane(uuid), [records = records_, vm = uuid_text(uuid)] {
        records.remove(vm);
        return [] {};
    });
}

void WriteWatch::check(const VmUuid& uuid, const std::vector<domain::Disk>& disks,
                       const Hypervisor::StorageJob& mount_check, const Checked& done) {
    lanes_.take(write_lane(uuid), [records = records_, vm = uuid_text(uuid), disks, mount_check,
                                   done] {
        const service::ShortageWatch watch;
        std::optional<domain::PendingWrite> pending = mount_check ? mount_check() : std::nullopt;
        if (!pending) pending = records.check(vm, disks);
        if (auto shortage = watch.error()) pending = std::move(shortage);
        if (!pending) records.remove(vm);
        return [done, pending] { done(pending); };
    });
}

}  // namespace inquest::vmguard

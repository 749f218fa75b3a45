// Records which disks each guarded QEMU has open, and checks after its end that no write is left.
// Each VM has a lane of its own, so a check that hangs holds up nothing else.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/domain/pending_write.hpp"
#include "vmguard/lanes/guest_step.hpp"
#include "vmguard/lanes/storage_lanes.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/writes/device_processes.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

class WriteWatch {
 public:
    using Log = std::function<void(const std::string&)>;
    /// Receives the reason why a write may still land, or nothing if none can.
    using Checked = std::function<void(const std::optional<domain::PendingWrite>&)>;

    /// `run`: the guard's folder below /run.
    WriteWatch(const std::filesystem::path& run, StorageLanes& lanes, GuestStep& recording,
               Log log);

    /// The VMs whose writes an earlier guard has not seen end.
    std::vector<VmUuid> recorded_vms() const;
    void update_from(const ListedVm& vm, writes::LendLocks lend, Instant now);
    /// Pre: the guest has ended. `mount_check` is the hypervisor's, and may be empty.
    void check(const VmUuid& uuid, const std::vector<domain::Disk>& disks,
               const Hypervisor::StorageJob& mount_check, const Checked& done);
    /// Its writes have ended without a check.
    void forget(const VmUuid& uuid);

 private:
    struct Recording {
        ListedVm vm;  ///< as listed then
        Instant due;
        bool is_running = false;
        std::optional<Error> error;  ///< as logged last
    };

    /// A lane works on a copy.
    struct Records {
        writes::OpenDiskRecords disks;
        writes::HelperRecords helpers;
        std::filesystem::path cached_paths;

        std::optional<Error> update(const ListedVm& vm, writes::LendLocks lend) const;
        std::optional<domain::PendingWrite> check(const std::string& vm,
                                                  const std::vector<domain::Disk>& defined) const;
        void remove(const std::string& vm) const;
    };

    void record(const ListedVm& vm, writes::LendLocks lend);

    Records records_;
    StorageLanes& lanes_;
    GuestStep& recording_;
    Log log_;
    std::map<VmUuid, Recording> recordings_;
};

}  // namespace inquest::vmguard

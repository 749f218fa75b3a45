// Records which disks each guarded QEMU has open, and checks after its end that no write is left.
// Each VM has a lane of its own, so a check that hangs holds up nothing else.
#pragma once

#include "vmguard/lanes/storage_lanes.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace inquest::vmguard {

class WriteWatch {
 public:
    using Callback = std::function<void(const std::string&)>;

    /// `run`: the guard's folder below /run.
    WriteWatch(const std::filesystem::path& run, StorageLanes& lanes, Callback log);

    /// The VMs whose writes an earlier guard has not seen end.
    std::vector<VmUuid> recorded_vms() const;
    void follow(const ListedVm& vm, Instant now);
    /// `done` gets the reason why a write may still land, or an empty text.
    void check(const VmUuid& uuid, const std::vector<domain::Disk>& disks, const Callback& done);
    /// Its writes have ended without a check.
    void forget(const VmUuid& uuid);

 private:
    struct Recording {
        ListedVm vm;  ///< as listed then
        Instant due;
        bool is_running = false;
        std::string error;  ///< as logged last
    };

    void record(const ListedVm& vm);

    writes::OpenDiskRecords records_;
    StorageLanes& lanes_;
    Callback log_;
    std::map<VmUuid, Recording> recordings_;
};

}  // namespace inquest::vmguard

// Keeps the VM records in a file below /run/inquest. They must outlive this process, but not the
// boot, which ends all VMs and their ownerships.
//
// Also holds the lock that lets only one guard act on this node.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "vmguard/domain/claims.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::vmguard {

class RecordStore {
 public:
    /// Throws Failure where another guard runs, or the file is there and cannot be understood.
    explicit RecordStore(const std::filesystem::path& folder);

    const VmRecords& found() const { return found_; }
    /// Atomic. Returns the error, if any.
    std::optional<Error> write(const VmRecords& records) const;
    /// The same for the claims that libvirt's hook reads.
    std::optional<Error> write(const domain::Claims& claims) const;
    /// Makes or removes wire::guard_idle_file. False: the file is not as it should be.
    bool mark_idle(bool is_idle) const;

 private:
    std::filesystem::path folder_;
    service::InstanceLock lock_;
    VmRecords found_;
};

}  // namespace inquest::vmguard

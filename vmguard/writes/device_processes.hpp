// The processes that write for a guest beside its QEMU: swtpm, virtiofsd and qemu-storage-daemon.
//
// They write after QEMU's end: swtpm shuts its TPM down, and virtiofsd finishes its requests. Both
// back ends put them into the VM's control group, where the guard finds them while QEMU runs.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/domain/pending_write.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

namespace inquest::writes {

/// Like OpenDiskRecords, they outlive the guard, and no boot.
class HelperRecords {
 public:
    explicit HelperRecords(std::filesystem::path folder) : folder_(std::move(folder)) {}

    /// Returns the error, if any. The control groups are read below `root`.
    std::optional<Error> update(const std::string& vm, int qemu, LendLocks lend,
                                const std::filesystem::path& root = "/") const;
    /// Waits for the helpers of a dead QEMU, and ends those that stay for longer than `grace`.
    /// Returns why a write of theirs may still land. The host's cache is left to the caller.
    std::optional<domain::PendingWrite> end(
        const std::string& vm, std::chrono::milliseconds grace = std::chrono::seconds(1)) const;
    void remove(const std::string& vm) const;

 private:
    std::filesystem::path folder_;
};

}  // namespace inquest::writes

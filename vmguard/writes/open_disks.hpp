// The disks that a QEMU process writes, read from /proc without touching their storage.
//
// A definition does not tell them: libvirt gives each QEMU device files of its own, and Proxmox VE
// names volumes, not paths. So the guard records them while the VM runs.
#pragma once

#include "heartbeat/base/error.hpp"

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::writes {

struct OpenDisk {
    std::string path;
    std::string locked_inode;  ///< as in image_locks.hpp; empty: this kernel shows no lock on it

    friend auto operator<=>(const OpenDisk&, const OpenDisk&) = default;
};
using OpenDisks = std::set<OpenDisk>;

/// `process` is /proc/PID. Nothing unless the descriptor holds a lock or writes with O_DIRECT.
std::optional<OpenDisk> disk_behind(const std::filesystem::path& process,
                                    const std::filesystem::path& descriptor);

/// False once the process is exiting.
bool is_living(int pid);

/// Whether a disk without a lock gets one (lent_locks.hpp), which may wait for storage.
enum class LendLocks : bool { no, yes };

/// Nothing if the process is exiting or cannot be inspected.
std::optional<OpenDisks> open_disks_of(int pid, LendLocks lend = LendLocks::no);

/// One file for each VM whose writes are not known to have ended. The files outlive the guard, and
/// no boot.
class OpenDiskRecords {
 public:
    explicit OpenDiskRecords(std::filesystem::path folder) : folder_(std::move(folder)) {}

    /// Throws std::filesystem::filesystem_error if the folder exists and cannot be read.
    std::vector<std::string> vms() const;
    /// Returns the error, if any. The last record stands if the process is exiting.
    std::optional<Error> update(const std::string& vm, int pid,
                                LendLocks lend = LendLocks::no) const;
    /// Empty if there is no record; nothing if it cannot be read.
    std::optional<OpenDisks> read(const std::string& vm) const;
    void remove(const std::string& vm) const;

 private:
    std::filesystem::path folder_;
};

}  // namespace inquest::writes

#include "vmguard/writes/open_disks.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/writes/image_locks.hpp"
#include "vmguard/writes/lent_locks.hpp"

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <fcntl.h>
#include <fstream>
#include <sstream>

namespace inquest::writes {
namespace {

namespace fs = std::filesystem;

constexpr const char* no_lock = "-";

}  // namespace

std::optional<OpenDisk> disk_behind(const fs::path& process, const fs::path& descriptor) {
    std::error_code closed;
    OpenDisk disk{fs::read_symlink(process / "fd" / descriptor, closed), ""};
    if (!disk.path.starts_with('/')) return std::nullopt;
    constexpr std::string_view flags_key = "flags:";
    constexpr int octal = 8;
    long flags = 0;
    std::ifstream info(process / "fdinfo" / descriptor);
    if (!info.is_open()) note_shortage(errno);
    for (std::string line; disk.locked_inode.empty() && std::getline(info, line);) {
        if (line.starts_with(flags_key))
            flags = std::strtol(line.c_str() + flags_key.size(), nullptr, octal);
        disk.locked_inode = locked_inode(line);
    }
    const bool writes_directly = (flags & O_DIRECT) != 0 && (flags & O_ACCMODE) != O_RDONLY;
    return writes_directly || !disk.locked_inode.empty() ? std::optional(disk) : std::nullopt;
}

/// A process gives up its executable before it closes its files.
bool is_living(int pid) {
    std::error_code error;
    return !fs::read_symlink("/proc/" + std::to_string(pid) + "/exe", error).empty();
}

std::optional<OpenDisks> open_disks_of(int pid, LendLocks lend) {
    const fs::path process = "/proc/" + std::to_string(pid);
    OpenDisks disks;
    std::error_code error;
    for (fs::directory_iterator entry(process / "fd", error), end; !error && entry != end;
         entry.increment(error)) {
        const fs::path descriptor = entry->path().filename();
        std::optional<OpenDisk> disk = disk_behind(process, descriptor);
        if (disk && disk->locked_inode.empty() && lend == LendLocks::yes) {
            lend_lock(pid, std::atoi(descriptor.c_str()), disk->path);
            disk = disk_behind(process, descriptor);
        }
        if (disk) disks.insert(*disk);
    }
    return !error && is_living(pid) ? std::optional(disks) : std::nullopt;
}

std::vector<std::string> OpenDiskRecords::vms() const {
    std::vector<std::string> names;
    if (!fs::exists(folder_)) return names;
    for (const auto& file : fs::directory_iterator(folder_))
        names.push_back(file.path().filename());
    return names;
}

std::optional<Error> OpenDiskRecords::update(const std::string& vm, int pid, LendLocks lend) const {
    const std::uint64_t shortages = Shortages::count;
    const std::optional<OpenDisks> disks = open_disks_of(pid, lend);
    if (!disks || Shortages::count != shortages) {
        std::error_code error;
        const fs::path program = fs::read_symlink("/proc/" + std::to_string(pid) + "/exe", error);
        const bool is_gone = program.empty() && (error == std::errc::no_such_file_or_directory ||
                                                 error == std::errc::no_such_process);
        if (is_gone) return std::nullopt;
        return Error{"cannot list the open files of process " + std::to_string(pid)};
    }
    std::string text;
    for (const OpenDisk& disk : *disks)
        text += (disk.locked_inode.empty() ? no_lock : disk.locked_inode) + " " + disk.path + "\n";
    if (!text.empty() && files::read_private(folder_ / vm) == text) return std::nullopt;
    return files::write_private(folder_ / vm, text);
}

std::optional<OpenDisks> OpenDiskRecords::read(const std::string& vm) const {
    const files::FileText text = files::read_private(folder_ / vm);
    if (!text) return std::nullopt;
    OpenDisks disks;
    std::istringstream lines(*text);
    for (OpenDisk disk; std::getline(lines >> disk.locked_inode >> std::ws, disk.path);) {
        if (disk.locked_inode == no_lock) disk.locked_inode.clear();
        disks.insert(disk);
    }
    return disks;
}

void OpenDiskRecords::remove(const std::string& vm) const { files::remove_own_file(folder_ / vm); }

}  // namespace inquest::writes

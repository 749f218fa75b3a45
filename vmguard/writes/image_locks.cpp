#include "vmguard/writes/image_locks.hpp"

#include "heartbeat/base/numbers.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>
#include <sys/sysmacros.h>

namespace inquest::writes {
namespace {

std::optional<int> count_locks(const std::string& inode) {
    std::ifstream table("/proc/locks");
    int count = 0;
    for (std::string line; std::getline(table, line);) count += locked_inode(line) == inode ? 1 : 0;
    return table.eof() && !table.bad() ? std::optional(count) : std::nullopt;
}

/// A locked inode, once for each process that holds it.
using Holders = std::multiset<std::string>;

/// Another VM may write a shareable disk, and a new QEMU may get the inode number of an old one.
Holders living_holders() {
    Holders holders;
    std::error_code error;
    for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
         entry.increment(error)) {
        const int pid = leading_number<int>(entry->path().filename().native()).value_or(0);
        const OpenDisks disks = pid > 0 ? open_disks_of(pid).value_or(OpenDisks()) : OpenDisks();
        std::set<std::string> held;
        for (const OpenDisk& disk : disks) held.insert(disk.locked_inode);
        holders.insert(held.begin(), held.end());
    }
    return holders;
}

}  // namespace

std::string inode_name(const struct stat& file) {
    std::array<char, 64> text{};
    std::snprintf(text.data(), text.size(), "%02x:%02x:%lu", major(file.st_dev), minor(file.st_dev),
                  file.st_ino);
    return text.data();
}

/// The NFS 3 client of Linux 6.1 lists an open file description lock as POSIX.
std::string locked_inode(std::string_view line) {
    const std::size_t place = std::min(line.find(": OFDLCK "), line.find(": POSIX "));
    if (place == std::string_view::npos) return "";
    std::istringstream words{std::string(line.substr(place + 1))};
    std::string skipped, mode, inode;
    long first = 0, last = 0;
    words >> skipped >> skipped >> mode >> skipped >> inode >> first >> last;
    const bool covers = first <= write_lock_byte && write_lock_byte <= last;
    const bool is_lent = first == lent_lock_byte && last >= first;
    return words && mode == "READ" && (covers || is_lent) ? inode : "";
}

/// The table is read twice: the kernel hands it out page by page, and a line can slip between two
/// pages when another lock ends.
LockState lock_state(const std::string& inode) {
    const std::optional<int> before = count_locks(inode);
    const int holders = before > 0 ? static_cast<int>(living_holders().count(inode)) : 0;
    const std::optional<int> after = count_locks(inode);
    if (!before || !after) return LockState::unreadable;
    return std::max(*before, *after) > holders ? LockState::orphaned : LockState::released;
}

LockState state_of_all_locks() {
    std::ifstream table("/proc/locks");
    std::set<std::string> inodes;
    // An NFS server on this machine holds POSIX locks for its clients, without a process.
    for (std::string line; std::getline(table, line);) {
        if (line.find(": OFDLCK ") != std::string::npos) inodes.insert(locked_inode(line));
    }
    if (!table.eof() || table.bad()) return LockState::unreadable;
    inodes.erase("");
    const Holders holders = living_holders();
    for (const std::string& inode : inodes) {
        if (count_locks(inode) == static_cast<int>(holders.count(inode))) continue;
        if (const LockState state = lock_state(inode); state != LockState::released) return state;
    }
    return LockState::released;
}

}  // namespace inquest::writes

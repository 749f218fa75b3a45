#include "vmguard/writes/smb_handles.hpp"

#include "vmguard/writes/open_disks.hpp"

#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <fstream>
#include <sstream>

namespace inquest::writes {

/// A line has identifiers in hexadecimal, whose number depends on the kernel; then the flags,
/// count, pid, uid and name; and from Linux 6.18 on the lease.
bool has_orphaned_handle(std::istream& table, const std::string& file_name) {
    constexpr int hex = 16;
    for (std::string line; std::getline(table, line);) {
        std::istringstream words(line);
        std::string flags, word, uid, name;
        while (words >> word && word.starts_with("0x")) flags = word;
        int pid = 0;
        std::getline(words >> pid >> uid >> std::ws, name);
        const bool writes = (std::strtol(flags.c_str(), nullptr, hex) & O_ACCMODE) != O_RDONLY;
        if (writes && (name + " ").starts_with(file_name + " ") && !is_living(pid)) return true;
    }
    return false;
}

std::optional<Error> unfinished_smb_writes(const std::string& path) {
    const std::string file = "/proc/fs/cifs/open_files";
    std::ifstream table(file);
    // Without the module no share is mounted.
    if (!table && errno == ENOENT) return std::nullopt;
    if (!table) return Error{file + " cannot be read"};
    if (has_orphaned_handle(table, std::filesystem::path(path).filename()))
        return Error{"the SMB server has not answered all writes to " + path};
    if (table.bad()) return Error{file + " cannot be read"};
    return std::nullopt;
}

}  // namespace inquest::writes

#include "vmguard/storage/nfs_locks.hpp"

#include "heartbeat/base/shortage.hpp"
#include "vmguard/storage/mount_path.hpp"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

namespace inquest::storage {
namespace {

/// That of Linux's server, for a client that does not know its lease yet or does not print it.
constexpr Duration default_lease = std::chrono::seconds(90);

struct Mount {
    std::string point;
    std::string type;
    std::map<std::string, std::string> settings;  ///< of the lines `opts:` and `nfsv4:`
};

/// `device SOURCE mounted on POINT with fstype TYPE`
Mount mount_of(const std::string& line) {
    constexpr std::string_view marker = " mounted on ";
    const std::size_t found = line.find(marker);
    if (found == std::string::npos) return {};
    Mount mount;
    std::string skipped;
    std::istringstream(line.substr(found + marker.size())) >> mount.point >> skipped >> skipped >>
        mount.type;
    mount.point = unescaped(mount.point);
    return mount;
}

void add_settings(Mount& mount, const std::string& line) {
    if (!line.starts_with("\topts:\t") && !line.starts_with("\tnfsv4:\t")) return;
    std::istringstream all(line.substr(line.rfind('\t') + 1));
    for (std::string one; std::getline(all, one, ',');) {
        const std::size_t sign = one.find('=');
        if (sign != std::string::npos) mount.settings[one.substr(0, sign)] = one.substr(sign + 1);
    }
}

bool lies_below(const std::string& file, const std::string& point) {
    return point == "/" || (!point.empty() && (file + "/").starts_with(point + "/"));
}

/// The innermost mount above the file; of several on one point, the last.
Mount mount_with(std::istream& mountstats, const std::string& file) {
    Mount found;
    bool is_in_found = false;
    for (std::string line; std::getline(mountstats, line);) {
        if (line.empty() || line.starts_with('\t')) {
            if (is_in_found) add_settings(found, line);
            continue;
        }
        Mount next = mount_of(line);
        is_in_found = lies_below(file, next.point) && next.point.size() >= found.point.size();
        if (is_in_found) found = std::move(next);
    }
    return found;
}

}  // namespace

std::optional<Duration> nfs_lock_wait(std::istream& mountstats, const std::string& file) {
    Mount mount = mount_with(mountstats, file);
    if (mount.type != "nfs" && mount.type != "nfs4") return std::nullopt;
    // QEMU takes byte-range locks, so `flock` does not concern it. `nolock` shows as `all`.
    const std::string& local = mount.settings["local_lock"];
    if (local == "all" || local == "posix") return Duration::zero();
    if (!mount.settings["vers"].starts_with('4')) return Duration::max();
    const int lease = std::atoi(mount.settings["lease_time"].c_str());
    return lease > 0 ? std::chrono::seconds(lease) : default_lease;
}

std::optional<Duration> nfs_lock_wait(const std::string& path) {
    std::error_code error;
    const std::string file = std::filesystem::canonical(path, error);
    if (error) return std::nullopt;
    std::ifstream mountstats("/proc/self/mountstats");
    if (!mountstats.is_open()) note_shortage(errno);
    return nfs_lock_wait(mountstats, file);
}

}  // namespace inquest::storage

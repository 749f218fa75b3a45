#include "vmguard/storage/storage_name.hpp"

#include "vmguard/storage/mount_table.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>

namespace inquest::storage {
namespace {

namespace fs = std::filesystem;

constexpr int links_followed_max = 8;

bool is_local_type(std::string_view type) {
    constexpr std::array local{"ext4", "ext3", "xfs", "btrfs", "zfs", "tmpfs", "overlay", "f2fs"};
    return std::ranges::find(local, type) != local.end();
}

std::string device_storage(const fs::path& device) {
    const fs::path folder = device.parent_path();
    const bool is_volume = folder.parent_path() == "/dev" && folder != "/dev/mapper";
    return is_volume ? folder : device;
}

NamedStorage name_in(const std::map<fs::path, MountEntry>& types, const fs::path& path, int links) {
    if (path.string().starts_with("/dev/")) return {device_storage(path), true};
    fs::path walked, point = "/";
    bool is_local = true;
    for (const fs::path& part : path) {
        walked /= part;
        if (const auto mount = types.find(walked); mount != types.end()) {
            point = walked;
            is_local = walked == "/" || is_local_type(mount->second.type);
        }
        std::error_code error;
        const fs::path target = is_local && links > 0 ? fs::read_symlink(walked, error) : "";
        if (target.empty()) continue;
        const fs::path moved = walked.parent_path() / target;
        const fs::path whole = walked == path ? moved : moved / path.lexically_relative(walked);
        return name_in(types, whole.lexically_normal(), links - 1);
    }
    // The storage is not mounted here, or the file is local.
    if (point == "/") return {path.parent_path()};
    const MountEntry& system = types.at(point);
    return {point, system.type == "gfs2" || system.type == "ocfs2", system.id};
}

}  // namespace

NamedStorage name_storage(const fs::path& path, std::istream& mounts) {
    std::map<fs::path, MountEntry> topmost;
    for (const MountEntry& mount : read_mounts(mounts)) topmost[mount.point] = mount;
    return name_in(topmost, path.lexically_normal(), links_followed_max);
}

}  // namespace inquest::storage

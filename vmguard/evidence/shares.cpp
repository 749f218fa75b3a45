#include "vmguard/evidence/shares.hpp"

#include "vmguard/domain/identity.hpp"
#include "vmguard/storage/mount_table.hpp"

#include <algorithm>
#include <array>

namespace inquest::evidence {
namespace {

namespace fs = std::filesystem;
using Kind = Share::Kind;
using Mount = storage::MountEntry;

/// The last mount above the path hides the earlier ones.
Mount mount_of(const fs::path& path, std::istream& mounts) {
    Mount found;
    for (const Mount& one : storage::read_mounts(mounts)) {
        const bool is_above = one.point == "/" ? found.point.size() <= 1
                                               : (path.string() + "/").starts_with(one.point + "/");
        if (is_above) found = one;
    }
    return found;
}

/// Each node may run a server of its own there.
bool has_loopback_server(const Mount& mount) {
    const std::string options = "," + mount.options + ",";
    return options.find(",addr=127.") != std::string::npos ||
           options.find(",addr=::1,") != std::string::npos || domain::is_this_node(mount.source);
}

Kind kind_of(const Mount& mount) {
    constexpr std::array local{"",        "bcachefs", "btrfs",  "devtmpfs", "hugetlbfs",
                               "overlay", "ramfs",    "rootfs", "tmpfs",    "zfs"};
    if (mount.type == "gfs2" || mount.type == "ocfs2") return Kind::on_device;
    if (!mount.device.starts_with("0:") || std::ranges::count(local, mount.type) > 0)
        return Kind::local;
    const bool is_named =
        mount.type == "ceph" || mount.type == "fuse.glusterfs" || mount.type.starts_with("nfs");
    return is_named && !has_loopback_server(mount) ? Kind::named : Kind::nameless;
}

}  // namespace

Share share_of(const fs::path& real, std::istream& mounts) {
    const Mount mount = mount_of(real, mounts);
    const Kind kind = kind_of(mount);
    // CephFS has the mounted folder behind its monitors.
    const std::size_t slash = mount.type == "ceph" ? mount.source.find('/') : std::string::npos;
    const std::string top = slash == std::string::npos ? "" : mount.source.substr(slash);
    const fs::path place = fs::path(top + mount.root) / real.lexically_relative(mount.point) / "";
    return {kind, kind == Kind::nameless ? mount.type + ":" + mount.source : "",
            place.lexically_normal()};
}

}  // namespace inquest::evidence

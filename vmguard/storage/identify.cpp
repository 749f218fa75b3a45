#include "vmguard/storage/identify.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/storage/block_device.hpp"
#include "vmguard/storage/mount_table.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/storage/shared_file.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <fstream>
#include <sstream>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

namespace inquest::storage {
namespace {

using domain::Identity;
using domain::Source;

std::string numbers_of(dev_t device) {
    return std::to_string(major(device)) + ":" + std::to_string(minor(device));
}

std::string option(const std::string& options, const std::string& name) {
    std::istringstream all(options);
    for (std::string one; std::getline(all, one, ',');) {
        if (one.starts_with(name + "=")) return one.substr(name.size() + 1);
    }
    return "";
}

/// Nodes call one server by different names, so its address counts; each server of a Gluster volume
/// has all of it.
std::string mount_name(const std::string& type, const std::string& source,
                       const std::string& options) {
    const std::string exported = source.substr(source.rfind(':') + 1);
    if (type.starts_with("nfs")) return "nfs:" + option(options, "addr") + ":" + exported;
    if (type == "fuse.glusterfs")
        return "gluster:" + exported.substr(exported.starts_with("/") ? 1 : 0);
    return type + ":" + source;
}

/// 0, which no such mount has, where the kernel does not tell.
std::uint64_t mount_id_of(const std::string& path) {
    struct statx found {};
    const bool is_known =
        ::statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, STATX_MNT_ID, &found) == 0 &&
        (found.stx_mask & STATX_MNT_ID) != 0;
    return is_known ? found.stx_mnt_id : 0;
}

MountedStorage shared_storage(const std::string& path, dev_t device) {
    // GFS2 and OCFS2 lie on a disk.
    if (major(device) != 0) return {device_identity("/sys", numbers_of(device)).disk};
    std::ifstream mounts("/proc/self/mountinfo");
    if (!mounts.is_open()) note_shortage(errno);
    MountedStorage found = mounted_storage(mounts, numbers_of(device), mount_id_of(path));
    // CephFS is mounted by any of its monitors, and tells the same id to all.
    struct statvfs system {};
    if (found.name.starts_with("ceph:") && ::statvfs(path.c_str(), &system) == 0)
        return {"cephfs:" + std::to_string(system.f_fsid)};
    return found;
}

Identity path_identity(const std::string& path) {
    // Opening the folder makes an NFS client see the files that other nodes have just made in it.
    const Descriptor folder(::open(std::filesystem::path(path).parent_path().c_str(),
                                   O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) {
        note_shortage(errno);
        return {};
    }
    if (S_ISBLK(found.st_mode)) return device_identity("/sys", numbers_of(found.st_rdev));
    const MountedStorage shared =
        is_shared(path) ? shared_storage(path, found.st_dev) : MountedStorage{};
    const bool is_local = shared.name.empty();
    const std::string storage = is_local ? local_name(numbers_of(found.st_dev)) : shared.name;
    return {is_local ? Identity::Kind::local_file : Identity::Kind::shared,
            storage + "#" + std::to_string(found.st_ino), storage, shared.all_names};
}

}  // namespace

/// The format is that of proc(5). NFS mounts with one server, fsid and set of options share their
/// device and its inodes (nfs_compare_super), and each shows its own export (nfs_show_devname).
MountedStorage mounted_storage(std::istream& mounts, const std::string& numbers,
                               std::uint64_t mount_id) {
    MountedStorage found;
    for (const MountEntry& mount : read_mounts(mounts)) {
        if (mount.device != numbers) continue;
        const std::string name = mount_name(mount.type, mount.source, mount.options);
        if (!mount.type.starts_with("nfs")) return {name};
        // Releases up to 0.5 cut an export at its last colon. Their disks keep that name.
        const std::size_t path = mount.source.find(":/");
        const std::string whole =
            path == std::string::npos
                ? name
                : "nfs:" + option(mount.options, "addr") + mount.source.substr(path);
        if (found.name.empty() || mount.id == mount_id) found.name = whole;
        for (const std::string& one : {name, whole}) {
            if (std::ranges::count(found.all_names, one) == 0) found.all_names.push_back(one);
        }
    }
    if (found.all_names.size() == 1) found.all_names.clear();
    return found;
}

Identity identify(const Source& source) {
    switch (source.kind) {
        case Source::Kind::file:
        case Source::Kind::block: return path_identity(source.path);
        case Source::Kind::volume: return identify(behind_volume("/", source));
        case Source::Kind::network: return domain::network_identity(source);
        case Source::Kind::none:
        case Source::Kind::directory:
        case Source::Kind::nvme:
        case Source::Kind::vhostuser: break;
    }
    return {};
}

}  // namespace inquest::storage

#include "vmguard/writes/lent_locks.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/other_process.hpp"
#include "vmguard/storage/mount_table.hpp"
#include "vmguard/writes/image_locks.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace inquest::writes {
namespace {

void set_lent_lock(const Descriptor& file, short type) {
    struct flock lock {};
    lock.l_type = type;
    lock.l_start = lent_lock_byte;
    lock.l_len = 1;
    ::fcntl(file.get(), F_OFD_SETLK, &lock);
}

}  // namespace

bool takes_lent_lock(std::istream& info, std::istream& mounts) {
    std::string mount;
    for (std::string word; mount.empty() && info >> word;) {
        if (word == "mnt_id:") info >> mount;
    }
    for (const storage::MountEntry& one : storage::read_mounts(mounts)) {
        if (std::to_string(one.id) == mount)
            return !one.type.starts_with("nfs") && !one.type.starts_with("smb") &&
                   one.type != "cifs";
    }
    return false;
}

void lend_lock(int pid, int descriptor, const std::string& path) {
    const std::filesystem::path folder = "/proc/" + std::to_string(pid);
    std::ifstream info(folder / "fdinfo" / std::to_string(descriptor));
    std::ifstream mounts(folder / "mountinfo");
    if (!takes_lent_lock(info, mounts)) return;
    const Descriptor copy = files::copy_descriptor(pid, descriptor);
    const auto copied = [&] {
        return disk_behind("/proc/self", std::to_string(copy.get())).value_or(OpenDisk{});
    };
    if (copied().path != path) return;
    set_lent_lock(copy, F_RDLCK);
    // A FUSE file system may keep the lock itself, where /proc does not show it.
    if (copied().locked_inode.empty()) set_lent_lock(copy, F_UNLCK);
}

}  // namespace inquest::writes

#include "vmguard/writes/drain.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/storage/as_owner.hpp"
#include "vmguard/storage/disk_read.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/storage/shared_file.hpp"
#include "vmguard/writes/image_locks.hpp"
#include "vmguard/writes/send_queues.hpp"
#include "vmguard/writes/smb_handles.hpp"
#include "vmguard/writes/unlocked_writes.hpp"
#include "vmguard/writes/unsent_data.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <fstream>
#include <linux/magic.h>
#include <set>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <system_error>
#include <thread>
#include <unistd.h>

namespace inquest::writes {
namespace {

constexpr auto check_interval = std::chrono::milliseconds(20);
constexpr auto check_limit = std::chrono::milliseconds(300);

std::optional<domain::PendingWrite> after_error(const std::string& path, int error) {
    if (storage::is_refusal(error)) return std::nullopt;
    return Error{path + " cannot be checked (" + std::generic_category().message(error) + ")"};
}

std::optional<domain::PendingWrite> check_lock(const std::string& path, LockState state) {
    switch (state) {
        case LockState::released: break;
        case LockState::orphaned: return domain::kernel_has_writes(path);
        case LockState::unreadable: return Error{"/proc/locks cannot be read"};
    }
    return std::nullopt;
}

/// The counter leaves out requests that wait in the queue, so a read has to pass the queue first.
/// A read that fails has passed it too.
std::optional<domain::PendingWrite> check_device_queue(const std::string& path, dev_t device) {
    const Descriptor disk(::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (!disk.is_open()) return after_error(path, errno);
    constexpr std::size_t block_bytes = 4096;
    alignas(block_bytes) std::array<char, block_bytes> block{};
    [[maybe_unused]] const ssize_t length = ::pread(disk.get(), block.data(), block.size(), 0);
    std::ifstream counters("/sys/dev/block/" + std::to_string(major(device)) + ":" +
                           std::to_string(minor(device)) + "/inflight");
    unsigned long reads = 0, writes = 0;
    if (!(counters >> reads >> writes)) return Error{"sysfs has no request count for " + path};
    if (writes == 0) return std::nullopt;
    return domain::kernel_has_writes(path);
}

/// A FUSE file system such as GlusterFS keeps QEMU's lock itself, until the kernel releases the
/// file. If the lock is held, perhaps by another node, an idle connection is evidence as well.
std::optional<domain::PendingWrite> check_fuse_lock(const std::string& path, const Descriptor& file,
                                                    dev_t device) {
    struct flock lock {};
    lock.l_type = F_WRLCK;
    lock.l_start = write_lock_byte;
    lock.l_len = 1;
    if (::fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type == F_UNLCK) return std::nullopt;
    std::ifstream counter("/sys/fs/fuse/connections/" + std::to_string(minor(device)) + "/waiting");
    unsigned long waiting = 0;
    if (counter >> waiting && waiting == 0) return std::nullopt;
    return domain::kernel_has_writes(path);
}

/// On network file systems SIGKILL also ends the wait for a synchronous direct write, and the lock
/// with it. A buffered read there first waits for all direct I/O on the inode.
std::optional<domain::PendingWrite> check_shared_file(const OpenDisk& disk, dev_t device) {
    const Descriptor file(::open(disk.path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.is_open()) return after_error(disk.path, errno);
    ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);
    char byte = 0;
    if (::pread(file.get(), &byte, 1, 0) < 0) return after_error(disk.path, errno);
    ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
    struct statfs system {};
    if (::fstatfs(file.get(), &system) != 0) return after_error(disk.path, errno);
    if (system.f_type == CEPH_SUPER_MAGIC) {
        reset_abandoned_connections(osd_ports);
        return await_acknowledgements(osd_ports, check_limit);
    }
    const bool hides_lock = system.f_type == FUSE_SUPER_MAGIC && disk.locked_inode.empty();
    return hides_lock ? check_fuse_lock(disk.path, file, device) : std::nullopt;
}

std::optional<domain::PendingWrite> check_disk(const OpenDisk& disk) {
    const bool has_lock = !disk.locked_inode.empty();
    auto why = has_lock ? check_lock(disk.path, lock_state(disk.locked_inode)) : std::nullopt;
    if (!why) why = unfinished_smb_writes(disk.path);
    if (why) return why;
    std::optional<storage::AsOwnerOf> owner;
    if (::access(disk.path.c_str(), R_OK) != 0 && errno == EACCES) owner.emplace(disk.path);
    struct stat found {};
    if (::stat(disk.path.c_str(), &found) != 0) return after_error(disk.path, errno);
    if (S_ISREG(found.st_mode) && storage::is_shared(disk.path))
        why = check_shared_file(disk, found.st_dev);
    owner.reset();
    if (has_lock || why) return why;
    why = check_lock(disk.path, lock_state(inode_name(found)));
    return !why && S_ISBLK(found.st_mode) ? check_device_queue(disk.path, found.st_rdev) : why;
}

/// Ceph serves on without a lost OSD, long before TCP gives that one up.
std::optional<domain::PendingWrite> check_connections(const domain::Source& source) {
    const std::optional<Error> unsent = unsent_data(source);
    if (unsent && source.protocol == "rbd") reset_abandoned_connections(osd_ports);
    return unsent;
}

std::optional<domain::PendingWrite> check_source(const domain::Source& named,
                                                 const OpenDisks& recorded) {
    using Kind = domain::Source::Kind;
    const domain::Source source =
        named.kind == Kind::volume ? storage::behind_volume("/", named) : named;
    if (source.kind == Kind::network) return check_connections(source);
    if ((source.kind != Kind::file && source.kind != Kind::block) || source.path.empty())
        return std::nullopt;
    std::error_code ignored;
    const std::string path = std::filesystem::weakly_canonical(source.path, ignored);
    const auto is_it = [&](const OpenDisk& disk) {
        return disk.path == path || disk.path == source.path;
    };
    if (std::any_of(recorded.begin(), recorded.end(), is_it)) return std::nullopt;
    return check_disk({source.path, ""});
}

/// Writes out what the host's cache has of a file, a device or a folder. The kernel reports a
/// failed write-back once, and does not repeat it.
std::optional<domain::PendingWrite> flush_cache(const std::string& path) {
    std::optional<storage::AsOwnerOf> owner;
    if (::access(path.c_str(), R_OK) != 0 && errno == EACCES) owner.emplace(path);
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) return after_error(path, errno);
    const bool is_folder = S_ISDIR(found.st_mode);
    if (is_folder && !storage::is_shared(path)) return std::nullopt;
    if (!is_folder && !S_ISREG(found.st_mode) && !S_ISBLK(found.st_mode)) return std::nullopt;
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.is_open()) return after_error(path, errno);
    if ((is_folder ? ::syncfs(file.get()) : ::fsync(file.get())) == 0) return std::nullopt;
    // A device that has failed the writes has ended them, and fails each further flush.
    if (S_ISBLK(found.st_mode) || errno == EINVAL || errno == EROFS) return std::nullopt;
    return after_error(path, errno);
}

/// A device without a name is covered if the record has a device for each one of the definition.
/// Otherwise the writes of every dead QEMU count as this VM's.
std::optional<domain::PendingWrite> check_unnamed_devices(
    const OpenDisks& recorded, const std::vector<domain::Disk>& defined) {
    std::set<std::string> drives;
    std::ptrdiff_t unnamed = 0;
    for (const domain::Disk& disk : defined) {
        if (!disk.is_written() || disk.source.kind != domain::Source::Kind::block) continue;
        // The last close of a device waits for its cached writes.
        if (disk.has_host_cache()) continue;
        drives.insert(disk.target);
        if (disk.source.path.empty()) ++unnamed;
    }
    const auto is_device = [](const OpenDisk& disk) { return disk.path.starts_with("/dev/"); };
    if (unnamed == 0 ||
        std::count_if(recorded.begin(), recorded.end(), is_device) >= std::ssize(drives))
        return std::nullopt;
    return check_lock("a disk of an ended QEMU, which may be this VM's", state_of_all_locks());
}

std::optional<domain::PendingWrite> check_once(const OpenDisks& recorded,
                                               const std::vector<domain::Disk>& defined) {
    for (const OpenDisk& disk : recorded) {
        if (auto why = check_disk(disk)) return why;
    }
    for (const domain::Disk& disk : defined) {
        if (!disk.is_written()) continue;
        if (auto why = disk.has_host_cache() ? flush_cache(disk.source.path) : std::nullopt)
            return why;
        // Other programs may keep the queue of such a device busy.
        if (!disk.is_probed && disk.has_host_cache() &&
            disk.source.kind == domain::Source::Kind::block)
            continue;
        for (const domain::Source& source : {disk.source, disk.mirror}) {
            if (auto why = check_source(source, recorded)) return why;
        }
    }
    if (auto why = check_unnamed_devices(recorded, defined)) return why;
    return unlocked_writes(recorded, defined);
}

}  // namespace

std::optional<domain::PendingWrite> pending_writes(const OpenDisks& recorded,
                                                   const std::vector<domain::Disk>& defined) {
    const auto end = std::chrono::steady_clock::now() + check_limit;
    std::optional<domain::PendingWrite> why = check_once(recorded, defined);
    while (why && std::chrono::steady_clock::now() < end) {
        std::this_thread::sleep_for(check_interval);
        why = check_once(recorded, defined);
    }
    return why;
}

}  // namespace inquest::writes

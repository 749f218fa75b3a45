#include "vmguard/writes/unlocked_writes.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/writes/closed_rings.hpp"
#include "vmguard/writes/image_locks.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <fcntl.h>
#include <fstream>
#include <linux/magic.h>
#include <set>
#include <string>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace inquest::writes {
namespace {

std::uint32_t file_system_of(const std::string& path) {
    struct statfs system {};
    return ::statfs(path.c_str(), &system) == 0 ? static_cast<std::uint32_t>(system.f_type) : 0;
}

/// NFS and CIFS have proofs that need no lock.
bool has_own_proof(const std::string& path) {
    const std::uint32_t type = file_system_of(path);
    return type == NFS_SUPER_MAGIC || type == CIFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC;
}

/// A snapshot may put a new file under the old name, so the inode counts. Disks whose path is not
/// known can only be counted.
bool has_unseen_disk(const OpenDisks& recorded, const std::vector<domain::Disk>& defined) {
    using Kind = domain::Source::Kind;
    std::set<std::pair<std::string, std::string>> direct;
    for (const domain::Disk& disk : defined) {
        const bool is_path = disk.source.kind == Kind::file || disk.source.kind == Kind::block;
        if (disk.needs_lent_lock || (disk.is_written() && is_path && !disk.has_host_cache()))
            direct.emplace(disk.target, disk.source.path);
    }
    return std::ranges::any_of(defined, [&](const domain::Disk& disk) {
        if (!disk.needs_lent_lock || has_own_proof(disk.source.path)) return false;
        struct stat found {};
        if (::stat(disk.source.path.c_str(), &found) != 0) return recorded.size() < direct.size();
        return std::ranges::count(recorded, inode_name(found), &OpenDisk::locked_inode) == 0;
    });
}

/// The counter leaves out requests that wait in the queue, so a read has to pass the queue first.
std::optional<unsigned long> writes_in_flight(const std::filesystem::path& device,
                                              const std::filesystem::path& counters) {
    const Descriptor disk(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
    // No block device refuses this.
    ::fcntl(disk.get(), F_SETFL, O_DIRECT);
    constexpr std::size_t block_bytes = 4096;
    alignas(block_bytes) std::array<char, block_bytes> block{};
    if (::pread(disk.get(), block.data(), block.size(), 0) < 0) return std::nullopt;
    unsigned long reads = 0, writes = 0;
    return std::ifstream(counters) >> reads >> writes ? std::optional(writes) : std::nullopt;
}

/// Not one of the reasons that count as hung storage.
Error unknown_ring() {
    return {"an ended process still has io_uring requests, which may be this VM's"};
}

/// Finds a write through any open file of that disk.
std::optional<domain::PendingWrite> writes_below(const std::string& path,
                                                 const std::filesystem::path& root) {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0)
        return errno == ENOENT ? std::nullopt : std::optional(unknown_ring());
    const bool is_device = S_ISBLK(found.st_mode);
    const std::uint32_t type = is_device ? 0 : file_system_of(path);
    // On CephFS the buffered read has waited for all direct writes of the inode.
    if (type == CEPH_SUPER_MAGIC || (!is_device && has_own_proof(path))) return std::nullopt;
    const dev_t device = is_device ? found.st_rdev : found.st_dev;
    if (type == FUSE_SUPER_MAGIC) {
        std::ifstream counter(root / "sys/fs/fuse/connections" / std::to_string(minor(device)) /
                              "waiting");
        unsigned long waiting = 0;
        return counter >> waiting && waiting == 0 ? std::nullopt : std::optional(unknown_ring());
    }
    const std::string name =
        "dev/block/" + std::to_string(major(device)) + ":" + std::to_string(minor(device));
    const auto writes = writes_in_flight(is_device ? std::filesystem::path(path) : root / name,
                                         root / "sys" / name / "inflight");
    if (writes == 0UL) return std::nullopt;
    // Other VMs write to the device below a file system.
    return writes && is_device ? domain::kernel_has_writes(path) : unknown_ring();
}

/// A closed ring does not tell whose it was, so the VM's own disks decide.
std::optional<domain::PendingWrite> beside_busy_ring(const OpenDisks& recorded,
                                                     const std::vector<domain::Disk>& defined,
                                                     const std::filesystem::path& root) {
    for (const OpenDisk& disk : recorded) {
        if (auto why = writes_below(disk.path, root)) return why;
    }
    return has_unseen_disk(recorded, defined) ? std::optional(unknown_ring()) : std::nullopt;
}

}  // namespace

std::optional<domain::PendingWrite> unlocked_writes(const OpenDisks& recorded,
                                                    const std::vector<domain::Disk>& defined,
                                                    const std::filesystem::path& root) {
    if (std::ranges::none_of(defined, &domain::Disk::needs_lent_lock)) return std::nullopt;
    const auto unlocked = std::ranges::find_if(recorded, [](const OpenDisk& disk) {
        return disk.locked_inode.empty() && !has_own_proof(disk.path);
    });
    // A recorded lock is not enough: QEMU may have opened the disk again since.
    const bool has_other_proofs = std::ranges::all_of(defined, [](const domain::Disk& disk) {
        return !disk.needs_lent_lock || has_own_proof(disk.source.path);
    });
    if (unlocked == recorded.end() && has_other_proofs) return std::nullopt;
    switch (closed_rings(root / "proc")) {
        case ClosedRings::drained: break;
        case ClosedRings::busy:
            if (unlocked == recorded.end()) return beside_busy_ring(recorded, defined, root);
            return domain::kernel_has_writes("an ended process, which may be this VM's");
        case ClosedRings::invisible:
            // Without a record, each failed start would hold its VM for ever.
            if (unlocked == recorded.end()) break;
            return domain::held_by_kernel("the kernel may still have writes for " + unlocked->path +
                                          ", which has no lock");
    }
    return std::nullopt;
}

}  // namespace inquest::writes

#include "vmguard/writes/unlocked_writes.hpp"

#include "vmguard/domain/disk_read.hpp"
#include "vmguard/writes/closed_rings.hpp"
#include "vmguard/writes/image_locks.hpp"

#include <algorithm>
#include <cstdint>
#include <linux/magic.h>
#include <string>
#include <sys/stat.h>
#include <sys/vfs.h>

namespace inquest::writes {
namespace {

/// NFS and CIFS have proofs that need no lock.
bool has_own_proof(const std::string& path) {
    struct statfs system {};
    if (::statfs(path.c_str(), &system) != 0) return false;
    const auto type = static_cast<std::uint32_t>(system.f_type);
    return type == NFS_SUPER_MAGIC || type == CIFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC;
}

}  // namespace

std::optional<Error> unlocked_writes(const OpenDisks& recorded,
                                     const std::vector<domain::Disk>& defined,
                                     const std::filesystem::path& proc) {
    if (std::ranges::none_of(defined, &domain::Disk::needs_lent_lock)) return std::nullopt;
    const auto unlocked = std::ranges::find_if(recorded, [](const OpenDisk& disk) {
        return disk.locked_inode.empty() && !has_own_proof(disk.path);
    });
    // A recorded lock is not enough: QEMU may have opened the disk again since.
    const bool has_other_proofs = std::ranges::all_of(defined, [](const domain::Disk& disk) {
        return !disk.needs_lent_lock || has_own_proof(disk.source.path);
    });
    if (unlocked == recorded.end() && has_other_proofs) return std::nullopt;
    switch (closed_rings(proc)) {
        case ClosedRings::drained: break;
        case ClosedRings::busy:
            return Error{std::string(domain::kernel_has_writes) +
                         "an ended process, which may be this VM's"};
        case ClosedRings::invisible:
            // Without a record, each failed start would hold its VM for ever.
            if (unlocked == recorded.end()) break;
            return Error{std::string(domain::kernel_may_have_writes) + unlocked->path +
                         ", which has no lock"};
    }
    return std::nullopt;
}

}  // namespace inquest::writes

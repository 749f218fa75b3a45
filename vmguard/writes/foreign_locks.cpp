#include "vmguard/writes/foreign_locks.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/storage/as_owner.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/writes/image_locks.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <optional>

namespace inquest::writes {
namespace {

bool is_write_locked(const std::string& path) {
    std::optional<storage::AsOwnerOf> owner;
    if (::access(path.c_str(), R_OK) != 0 && errno == EACCES) owner.emplace(path);
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.is_open()) note_shortage(errno);
    struct flock lock {};
    lock.l_type = F_WRLCK;
    lock.l_start = write_lock_byte;
    lock.l_len = 1;
    return file.is_open() && ::fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace

bool has_locked_image(const std::vector<domain::Disk>& disks) {
    using Kind = domain::Source::Kind;
    return std::ranges::any_of(disks, [](const domain::Disk& disk) {
        if (!disk.is_written() || disk.is_shareable) return false;
        const domain::Source source = disk.source.kind == Kind::volume
                                          ? storage::behind_volume("/", disk.source)
                                          : disk.source;
        return source.kind == Kind::file && is_write_locked(source.path);
    });
}

}  // namespace inquest::writes

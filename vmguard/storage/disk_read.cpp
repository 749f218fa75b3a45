#include "vmguard/storage/disk_read.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/pool_volume.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <linux/major.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <system_error>
#include <unistd.h>

namespace inquest::storage {
namespace {

/// Returns the errno, or 0; nothing if the source is not to be opened. Fills in `found`.
std::optional<int> read_one_block(const domain::Source& source, off_t offset, struct stat& found) {
    using Found = domain::Identity::Kind;
    if (::stat(source.path.c_str(), &found) != 0) return errno;
    const Found kind = identify(source).kind;
    const bool is_read = S_ISBLK(found.st_mode) ? kind == Found::lun || kind == Found::shared
                                                : S_ISREG(found.st_mode) && kind == Found::shared;
    if (!is_read) return std::nullopt;
    const Descriptor fd(::open(source.path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (!fd.is_open()) return errno;
    constexpr std::size_t block_bytes = 4096;
    alignas(block_bytes) std::array<char, block_bytes> block;
    return ::pread(fd.get(), block.data(), block.size(), offset) < 0 ? errno : 0;
}

/// A loop device ties its VM to this machine, so no probe could help it.
bool is_replicated_device(const domain::Source& source) {
    struct stat found {};
    return source.path.starts_with("/dev/") && !source.path.starts_with("/dev/rbd") &&
           ::stat(source.path.c_str(), &found) == 0 && major(found.st_rdev) != LOOP_MAJOR &&
           identify(source).kind == domain::Identity::Kind::local_device;
}

}  // namespace

bool is_probed(const domain::Disk& disk) {
    using Named = domain::Source::Kind;
    const bool is_volume = disk.source.kind == Named::volume;
    const domain::Source source = is_volume ? behind_volume("/", disk.source) : disk.source;
    if (source.protocol == "rbd" || (is_volume && source.kind == Named::none)) return true;
    return disk.is_probed && (source.kind == Named::file || source.kind == Named::block) &&
           source.path.starts_with('/') && !is_replicated_device(source);
}

bool is_storage_failure(int error) {
    switch (error) {
        case EIO:
        case ESTALE:
        case ETIMEDOUT:
        case ENOTCONN:  // a FUSE mount without its process
        case EHOSTDOWN:
        case EHOSTUNREACH:
        case ENXIO:  // a SCSI device that is offline
        case ENOLINK:
        case EREMOTEIO: return true;
        default: return false;
    }
}

bool is_refusal(int error) {
    constexpr std::array refusals{ENOENT, ENOTDIR,  ESTALE, EACCES,    EPERM,
                                  ENXIO,  ENOTCONN, ENODEV, ENOMEDIUM, ECONNABORTED};
    return std::ranges::count(refusals, error) > 0;
}

std::optional<Error> read_error(const domain::Source& source) {
    using Named = domain::Source::Kind;
    if (source.kind == Named::volume) return read_error(behind_volume("/", source));
    if (source.kind != Named::file && source.kind != Named::block) return std::nullopt;
    struct stat found {};
    const int error = read_one_block(source, 0, found).value_or(0);
    if (is_storage_failure(error)) return Error{std::generic_category().message(error)};
    return std::nullopt;
}

domain::DiskRead read_disk(const std::string& path, std::uint64_t offset) {
    using Outcome = domain::DiskRead::Outcome;
    struct stat found {};
    const auto error = read_one_block({.kind = domain::Source::Kind::file, .path = path},
                                      static_cast<off_t>(offset), found);
    if (error == 0) return {Outcome::good};
    // A local file may lie where the storage is not mounted.
    if (!error) return {.is_exempt = S_ISBLK(found.st_mode)};
    if (*error != ENOENT && !is_storage_failure(*error)) return {};
    return {*error == ENOENT ? Outcome::missing : Outcome::failed,
            std::generic_category().message(*error),
            !S_ISBLK(found.st_mode) && !is_refusal(*error)};
}

}  // namespace inquest::storage

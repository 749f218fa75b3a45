#include "vmguard/evidence/marks.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/storage/as_owner.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <optional>
#include <system_error>

namespace inquest::evidence {
namespace {

namespace fs = std::filesystem;

constexpr const char* mark_suffix = ".mark";
using Content = std::array<std::byte, 16>;

/// Opening a file makes a client ask its server, where stat() may answer from the cache.
std::optional<std::uint64_t> read_stamp(const fs::path& mark) {
    const Descriptor file(::open(mark.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    Content content{};
    struct stat found {};
    if (::read(file.get(), content.data(), content.size()) != std::ssize(content) ||
        ::fstat(file.get(), &found) != 0)
        return std::nullopt;
    Digest stamp;
    stamp.add(content);
    stamp.add(static_cast<std::uint64_t>(found.st_ctim.tv_sec));
    stamp.add(static_cast<std::uint64_t>(found.st_ctim.tv_nsec));
    return stamp.value();
}

/// Returns the errno, or 0. Only a whole file gets the name.
int write_random(const fs::path& path) {
    constexpr mode_t folder_mode = 0755, file_mode = 0644;
    if (::mkdir(path.parent_path().c_str(), folder_mode) != 0 && errno != EEXIST) return errno;
    Content content{};
    ::randombytes_buf(content.data(), content.size());
    const std::string draft = fmt::format("{}.{:08x}", path.string(), ::randombytes_random());
    const Descriptor file(
        ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file_mode));
    if (!file.is_open()) return errno;
    errno = ENOSPC;
    const bool is_written =
        ::write(file.get(), content.data(), content.size()) == std::ssize(content) &&
        ::fsync(file.get()) == 0 && ::rename(draft.c_str(), path.c_str()) == 0;
    const int error = is_written ? 0 : errno;
    if (!is_written) ::unlink(draft.c_str());
    return error;
}

/// Returns the errno, or 0. A file that is there stays as it is.
int create(const fs::path& path) {
    if (::access(path.c_str(), F_OK) == 0) return 0;
    if (errno != ENOENT) return errno;
    const int error = write_random(path);
    if (error != EACCES && error != EPERM) return error;
    const storage::AsOwnerOf owner(path.parent_path());
    return write_random(path);
}

fs::path receipt_path(const fs::path& folder, std::uint64_t stamp, std::uint64_t agreed) {
    Digest name(stamp);
    name.add(agreed);
    return folder / marks_folder / fmt::format("{:016x}.seen", name.value());
}

}  // namespace

tl::expected<std::uint64_t, std::string> stamp_of_mark(const fs::path& folder,
                                                       const std::string& name) {
    const fs::path mark =
        folder / marks_folder / fmt::format("{:016x}{}", digest_of(name), mark_suffix);
    if (const auto stamp = read_stamp(mark)) return *stamp;
    if (const int error = create(mark))
        return tl::unexpected(std::generic_category().message(error));
    if (const auto stamp = read_stamp(mark)) return *stamp;
    return tl::unexpected(mark.filename().string() + " is unreadable");
}

void write_receipts(const fs::path& folder, std::uint64_t agreed) {
    std::error_code error;
    for (fs::directory_iterator file(folder / marks_folder, error), end; file != end;
         file.increment(error)) {
        if (file->path().extension() != mark_suffix) continue;
        const auto stamp = read_stamp(file->path());
        if (stamp && *stamp != agreed) create(receipt_path(folder, *stamp, agreed));
    }
}

bool has_receipt(const fs::path& folder, std::uint64_t stamp, std::uint64_t agreed) {
    return read_stamp(receipt_path(folder, stamp, agreed)).has_value();
}

}  // namespace inquest::evidence

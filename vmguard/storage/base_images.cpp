#include "vmguard/storage/base_images.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/domain/qcow2_header.hpp"
#include "vmguard/storage/as_owner.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/pool_volume.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <utility>

namespace inquest::storage {
namespace {

constexpr const char* data_file_key = "a data file of ";

/// To open a device of this node alone, such as one of DRBD, can change its role.
bool may_open_image(const std::string& path) {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) return false;
    if (!S_ISBLK(found.st_mode)) return S_ISREG(found.st_mode);
    const auto kind = identify({.kind = domain::Source::Kind::block, .path = path}).kind;
    return kind == domain::Identity::Kind::lun || kind == domain::Identity::Kind::shared;
}

/// The read bypasses the cache, because another node writes the image.
std::string image_block(const std::string& path, std::uint64_t offset) {
    std::optional<AsOwnerOf> owner;
    if (::access(path.c_str(), R_OK) != 0 && errno == EACCES) owner.emplace(path);
    if (!may_open_image(path)) return {};
    int number = ::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (number < 0 && errno == EINVAL) number = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    const Descriptor file(number);
    constexpr std::size_t block_bytes = 4096;
    alignas(block_bytes) std::array<char, block_bytes> block;
    const ssize_t size =
        ::pread(file.get(), block.data(), block.size(), static_cast<off_t>(offset));
    if (size < 0) return {};
    return {block.data(), static_cast<std::size_t>(size)};
}

domain::Qcow2Header header_of(const std::string& path) {
    return domain::parse_qcow2_header(image_block(path, 0));
}

/// A backup of an idle disk may leave an empty overlay behind, which stays newer than the disk.
bool has_own_data(const std::string& path) {
    constexpr std::uint64_t table_bytes_max = 32 << 20;  // QEMU's limit
    const domain::Qcow2Header header = header_of(path);
    for (std::uint64_t scanned = 0; scanned < std::min(header.table_bytes, table_bytes_max);) {
        const std::string block = image_block(path, header.table_offset + scanned);
        if (block.empty()) break;
        if (block.find_first_not_of('\0') < header.table_bytes - scanned) return true;
        scanned += block.size();
    }
    return false;
}

/// Asks the file server, where stat() may answer from the cache.
std::optional<std::pair<std::int64_t, std::uint32_t>> last_write_to(const std::string& path) {
    struct statx found {};
    if (::statx(AT_FDCWD, path.c_str(), AT_STATX_FORCE_SYNC, STATX_MTIME, &found) != 0)
        return std::nullopt;
    return std::pair(found.stx_mtime.tv_sec, found.stx_mtime.tv_nsec);
}

std::vector<std::string> namesakes_of(const std::filesystem::path& image) {
    std::vector<std::string> paths;
    std::error_code error;
    if (!std::filesystem::is_regular_file(image, error)) return paths;
    for (std::filesystem::directory_iterator file(image.parent_path(), error), end; file != end;
         file.increment(error)) {
        if (file->path().stem() == image.stem() && file->path() != image)
            paths.push_back(file->path());
    }
    return paths;
}

std::string image_path(const domain::Disk& disk) {
    const bool is_volume = disk.source.kind == domain::Source::Kind::volume;
    return is_volume ? behind_volume("/", disk.source).path : disk.source.path;
}

/// QEMU takes a name with a colon before its first slash for a URL, which gives an empty path.
std::string beside_image(const std::string& image, const std::string& name) {
    if (name.empty() || name.find(':') < name.find('/')) return "";
    return name.starts_with('/') ? name : image.substr(0, image.rfind('/') + 1) + name;
}

}  // namespace

std::vector<domain::HostPath> base_images(const domain::Disk& disk) {
    // This is libvirt's limit. It also ends a chain that leads back to itself.
    constexpr std::size_t depth_max = 200;
    std::vector<domain::HostPath> files;
    if (disk.format != "qcow2") return files;
    std::string image = image_path(disk);
    while (!image.empty() && files.size() < depth_max) {
        const domain::Qcow2Header header = header_of(image);
        if (const std::string data = beside_image(image, header.data_file); !data.empty())
            files.push_back({data_file_key + disk.target, data});
        image = beside_image(image, header.base);
        if (!image.empty()) files.push_back({"a base image of " + disk.target, image});
        if (header.base_format != "qcow2") break;
    }
    return files;
}

bool is_data_file(const domain::HostPath& file) { return file.key.starts_with(data_file_key); }

std::string newer_overlay(const domain::Disk& disk) {
    if (!disk.is_written()) return "";
    const std::string image = image_path(disk);
    const auto is_image = [&](const domain::HostPath& base) {
        std::error_code ignored;
        return std::filesystem::equivalent(base.path, image, ignored);
    };
    std::string newest = image;
    for (const std::string& path : namesakes_of(image)) {
        domain::Disk overlay;
        overlay.format = "qcow2";
        overlay.source.path = path;
        if (last_write_to(path) > last_write_to(newest) && has_own_data(path) &&
            std::ranges::any_of(base_images(overlay), is_image))
            newest = path;
    }
    return newest == image ? "" : newest;
}

void touch_image(const domain::Disk& disk) {
    const std::string path = image_path(disk);
    if (::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) == 0) return;
    const AsOwnerOf owner(path);
    ::utimensat(AT_FDCWD, path.c_str(), nullptr, 0);
}

}  // namespace inquest::storage

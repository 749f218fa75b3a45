#include "vmguard/storage/base_images.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/domain/qcow2_header.hpp"
#include "vmguard/storage/as_owner.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/pool_volume.hpp"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <optional>

namespace inquest::storage {
namespace {

/// To open a device of this node alone, such as one of DRBD, can change its role.
bool may_open_image(const std::string& path) {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) return false;
    if (!S_ISBLK(found.st_mode)) return S_ISREG(found.st_mode);
    const auto kind = identify({.kind = domain::Source::Kind::block, .path = path}).kind;
    return kind == domain::Identity::Kind::lun || kind == domain::Identity::Kind::shared;
}

/// The read bypasses the cache, because another node writes the image.
domain::Qcow2Header header_of(const std::string& path) {
    std::optional<AsOwnerOf> owner;
    if (::access(path.c_str(), R_OK) != 0 && errno == EACCES) owner.emplace(path);
    if (!may_open_image(path)) return {};
    int number = ::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (number < 0 && errno == EINVAL) number = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    const Descriptor file(number);
    constexpr std::size_t block_bytes = 4096;
    alignas(block_bytes) std::array<char, block_bytes> block;
    const ssize_t size = ::pread(file.get(), block.data(), block.size(), 0);
    if (size < 0) return {};
    return domain::parse_qcow2_header({block.data(), static_cast<std::size_t>(size)});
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
    const bool is_volume = disk.source.kind == domain::Source::Kind::volume;
    std::string image = is_volume ? behind_volume("/", disk.source).path : disk.source.path;
    while (!image.empty() && files.size() < depth_max) {
        const domain::Qcow2Header header = header_of(image);
        if (const std::string data = beside_image(image, header.data_file); !data.empty())
            files.push_back({"a data file of " + disk.target, data});
        image = beside_image(image, header.base);
        if (!image.empty()) files.push_back({"a base image of " + disk.target, image});
        if (header.base_format != "qcow2") break;
    }
    return files;
}

}  // namespace inquest::storage

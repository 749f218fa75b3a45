#include "vmguard/proxmox/container_mounts.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/proxmox/refusals.hpp"
#include "vmguard/storage/disk_read.hpp"

#include <cerrno>
#include <fcntl.h>
#include <iomanip>
#include <sstream>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

namespace fs = std::filesystem;

constexpr Flags volume_records("/run/inquest/proxmox/volumes/");

std::string sysfs_value(const fs::path& file) {
    const std::string text = files::read_start(file).value_or("");
    return text.substr(0, text.find('\n'));
}

/// A volume that is gone, or whose server refuses this node, takes no write either.
std::optional<Error> unless_refused(const std::string& path, int error) {
    if (storage::is_refusal(error)) return std::nullopt;
    return Error{path + " cannot be checked (" + std::generic_category().message(error) + ")"};
}

/// A file system holds its device exclusively until it has written its last block.
std::optional<Error> check_device_free(const std::string& path) {
    if (Descriptor(::open(path.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC)).is_open())
        return std::nullopt;
    const int error = errno;
    if (error == ENOENT) return std::nullopt;
    if (error == EBUSY) return Error{path + " is still mounted"};
    return Error{path + " cannot be checked (" + std::generic_category().message(error) + ")"};
}

/// Proxmox VE's loop devices detach themselves after the last unmount. The kernel shows the path as
/// the container's namespace had it, so only its end is compared: `/200/vm-200-disk-0.raw`.
std::optional<Error> check_no_loop(const fs::path& image, const fs::path& root) {
    std::error_code error;
    const fs::path real = fs::is_symlink(image, error) ? fs::weakly_canonical(image, error) : image;
    const fs::path& named = real.empty() ? image : real;
    const std::string name = "/" / named.parent_path().filename() / named.filename();
    for (fs::directory_iterator device(root / "sys/block", error), end; !error && device != end;
         device.increment(error)) {
        const std::string file = sysfs_value(device->path() / "loop/backing_file");
        if (file.ends_with(name) || file.ends_with(name + " (deleted)"))
            return Error{image.filename().string() + " is still mounted through /dev/" +
                         device->path().filename().string()};
    }
    if (error) return Error{"/sys/block cannot be read (" + error.message() + ")"};
    return std::nullopt;
}

std::optional<Error> flush_with(int (*flush)(int), const std::string& path) {
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.is_open() && flush(file.get()) == 0) return std::nullopt;
    return unless_refused(path, errno);
}

}  // namespace

MappedImages mapped_images(const fs::path& root) {
    MappedImages devices;
    // The folder is missing until the first image is mapped.
    std::error_code error;
    for (fs::directory_iterator entry(root / "sys/bus/rbd/devices", error), end;
         !error && entry != end; entry.increment(error)) {
        const auto value = [&](const char* file) { return sysfs_value(entry->path() / file); };
        const fs::path image = fs::path(value("pool")) / value("pool_ns") / value("name");
        if (value("current_snap") == "-")
            devices[image].insert(root / ("dev/rbd" + entry->path().filename().string()));
    }
    note_shortage(error.value());
    return devices;
}

std::optional<Error> check_unmounted(const domain::Source& volume, const fs::path& root) {
    using Kind = domain::Source::Kind;
    if (volume.kind == Kind::block) return check_device_free(volume.path);
    if (volume.kind == Kind::directory) return flush_with(::syncfs, volume.path);
    if (volume.kind == Kind::file) {
        if (auto why = check_no_loop(volume.path, root)) return why;
        return flush_with(::fsync, volume.path);
    }
    if (volume.protocol != "rbd") return std::nullopt;
    MappedImages mapped = mapped_images(root);
    for (const std::string& device : mapped[volume.name]) {
        if (auto why = check_device_free(device)) return why;
    }
    return std::nullopt;
}

Volumes recorded_volumes(const std::string& id) { return parse_volumes(volume_records.text(id)); }

void record_volumes(const std::string& id, Volumes volumes) {
    volumes.merge(recorded_volumes(id));
    volume_records.set(id, volumes_text(volumes));
}

void forget_volumes(const std::string& id) { volume_records.clear(id); }

Volumes parse_volumes(const std::string& text) {
    Volumes volumes;
    std::istringstream lines(text);
    domain::Source one;
    for (int kind = 0; lines >> kind >> std::quoted(one.path) >> std::quoted(one.protocol) >>
                       std::quoted(one.name);) {
        one.kind = static_cast<domain::Source::Kind>(kind);
        volumes.insert(one);
    }
    return volumes;
}

std::string volumes_text(const Volumes& volumes) {
    std::ostringstream lines;
    for (const domain::Source& one : volumes)
        lines << static_cast<int>(one.kind) << ' ' << std::quoted(one.path) << ' '
              << std::quoted(one.protocol) << ' ' << std::quoted(one.name) << '\n';
    return lines.str();
}

}  // namespace inquest::proxmox

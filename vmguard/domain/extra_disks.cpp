#include "vmguard/domain/extra_disks.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/raw_arguments.hpp"

#include <algorithm>
#include <pugixml.hpp>
#include <utility>

namespace inquest::domain {
namespace {

constexpr std::string_view uncovered_storage = "\nuncovered";

Source path_or_unknown(Source::Kind kind, const std::string& path) {
    return path.empty() ? unknown_source() : Source{.kind = kind, .path = path};
}

/// `holder` has a type and a <source>, like a <disk>.
Source source_or_unknown(const pugi::xml_node& holder) {
    const Source source = disk_of(holder).source;
    return source == Source{} ? unknown_source() : source;
}

void add_data_stores(const pugi::xml_node& element, std::vector<Disk>& disks) {
    for (const pugi::xml_node& image : {element, element.child("mirror")}) {
        const pugi::xml_node store = image.child("source").child("dataStore");
        if (!store) continue;
        const Disk drive = disk_of(element);
        if (!drive.is_written()) return;
        disks.push_back({.target = "the dataStore of " + drive.target,
                         .is_shareable = drive.is_shareable,
                         .cache = drive.cache,
                         .source = source_or_unknown(store)});
    }
}

void add_floppy(const Disk& drive, std::vector<Disk>& disks) {
    if (drive.device == Disk::Device::floppy && drive.source != Source{})
        disks.push_back(extra_disk("the floppy in " + drive.target, drive.source));
}

void add_device_storage(const pugi::xml_node& device, std::vector<Disk>& disks) {
    if (device.child("readonly") || device.child("target").child("readonly")) return;
    const std::string_view name = device.name(), type = device.attribute("type").value();
    const pugi::xml_node source = device.child("source");
    const std::string path = source.child_value("path");
    if (name == "disk") {
        add_data_stores(device, disks);
        add_floppy(disk_of(device), disks);
    }
    if (name == "memory" && !path.empty() && !holds_no_data(path))
        disks.push_back(extra_disk(device.attribute("model").value(),
                                   {.kind = Source::Kind::file, .path = path}));
    if (name == "filesystem" && type != "ram")
        disks.push_back(
            extra_disk("<filesystem>",
                       path_or_unknown(Source::Kind::directory, source.attribute("dir").value())));
    if (name == "hostdev" && (type == "scsi" || type == "scsi_host"))
        disks.push_back(extra_disk("a SCSI <hostdev>", unknown_source()));
}

}  // namespace

Disk extra_disk(std::string target, Source source) {
    return {.target = std::move(target),
            .cache = "writeback",
            .source = std::move(source),
            .is_probed = false};
}

Source unknown_source() {
    return {.kind = Source::Kind::network, .protocol = "unknown", .name = "storage"};
}

bool holds_no_data(std::string_view path) {
    const auto starts = {"/dev/accel",  "/dev/apex",   "/dev/bus/usb",  "/dev/dri",
                         "/dev/dvb",    "/dev/fb",     "/dev/fuse",     "/dev/hugepages",
                         "/dev/input",  "/dev/kfd",    "/dev/kmsg",     "/dev/kvm",
                         "/dev/net",    "/dev/null",   "/dev/nvidia",   "/dev/ppp",
                         "/dev/random", "/dev/serial", "/dev/shm",      "/dev/snd",
                         "/dev/tty",    "/dev/uinput", "/dev/urandom",  "/dev/video",
                         "/dev/zero",   "/proc/sys",   "/run/dbus",     "/run/hugepages",
                         "/run/udev",   "/sys",        "/tmp/.X11-unix"};
    // A number may follow, and /dev/netapp/web is a logical volume.
    return std::ranges::any_of(starts, [&](std::string_view start) {
        if (!path.starts_with(start)) return false;
        const std::string_view rest = path.substr(start.size());
        return rest.empty() || rest.starts_with('/') ||
               (start.starts_with("/dev/") && rest.find('/') == std::string_view::npos);
    });
}

std::vector<Disk> extra_disks_of(std::string_view xml) {
    pugi::xml_document document;
    if (!document.load_buffer(xml.data(), xml.size())) return {};
    const pugi::xml_node root = document.child("domain");
    std::vector<std::string> arguments;
    for (const pugi::xml_node& argument : root.child("qemu:commandline").children("qemu:arg"))
        arguments.emplace_back(argument.attribute("value").value());
    std::vector<Disk> disks = disks_in_arguments(arguments);
    for (const pugi::xml_node& device : root.child("devices").children())
        add_device_storage(device, disks);
    // An NVRAM file is firmware state, of which the guard keeps copies.
    const pugi::xml_node nvram = root.child("os").child("nvram");
    if (nvram.child("source") && !nvram.child("source").attribute("file"))
        disks.push_back(extra_disk("<nvram>", source_or_unknown(nvram)));
    const pugi::xml_node loader = root.child("os").child("loader");
    if (std::string_view(loader.attribute("type").value()) == "pflash" && !loader.text().empty() &&
        !loader.attribute("readonly").as_bool())
        disks.push_back(
            extra_disk("<loader>", path_or_unknown(Source::Kind::file, loader.child_value())));
    return disks;
}

bool needs_evidence(const Disk& disk) {
    return disk.source != unknown_source() && !holds_no_data(disk.source.path);
}

/// Other file systems may be mounted below a folder.
bool can_be_cut(const Disk& disk, const Identity& identity) {
    return disk.source.kind != Source::Kind::directory &&
           (identity.kind == Identity::Kind::shared || identity.kind == Identity::Kind::lun);
}

bool is_beyond_cuts(const Disk& disk) {
    return disk.source == unknown_source() || disk.source.kind == Source::Kind::directory;
}

Defect extra_disk_warning(const Disk& disk, const Identity& identity) {
    const std::string no_cut = ", so no storage cut frees it";
    if (disk.source == unknown_source())
        return {disk.target + " may name storage that Inquest cannot identify" + no_cut,
                uncovered_remedy};
    const std::string writes =
        "it writes " + (disk.source.path.empty() ? text_of(disk.source) : disk.source.path) + " (" +
        disk.target + ")";
    if (disk.source.kind == Source::Kind::directory)
        return {writes + ", a folder" + no_cut, uncovered_remedy};
    if (can_be_cut(disk, identity))
        return {writes, "to free the VM, a storage cut must also cover " + identity.storage};
    return {writes + ", which is not found on shared storage" + no_cut,
            "move it to storage that all nodes share, or the VM cannot fail over"};
}

std::vector<AgreedDisk> extra_entries(const std::vector<Disk>& disks, const Identify& identify) {
    std::vector<AgreedDisk> entries;
    for (const Disk& disk : disks) {
        const Identity identity = identify(disk.source);
        const std::uint64_t storage =
            can_be_cut(disk, identity) ? digest_of(identity.storage) : digest_of(uncovered_storage);
        entries.push_back({.disk = ~storage, .storage = storage, .shareable = true});
    }
    return entries;
}

bool is_extra(const AgreedDisk& entry) { return entry.disk == ~entry.storage; }

bool is_uncovered(const AgreedDisk& entry) { return entry.storage == digest_of(uncovered_storage); }

std::vector<AgreedDisk> with_extra(std::vector<AgreedDisk> drives,
                                   const std::vector<AgreedDisk>& extra, std::size_t most) {
    if (extra.empty() || drives.empty() || drives.size() > most) return drives;
    drives.insert(drives.end(), extra.begin(), extra.end());
    std::sort(drives.begin(), drives.end());
    drives.erase(std::unique(drives.begin(), drives.end()), drives.end());
    if (drives.size() > most) drives.clear();
    return drives;
}

}  // namespace inquest::domain

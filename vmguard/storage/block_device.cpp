#include "vmguard/storage/block_device.hpp"

#include "heartbeat/base/shortage.hpp"

#include <cerrno>
#include <fstream>
#include <set>

namespace inquest::storage {
namespace {

namespace fs = std::filesystem;
using domain::Identity;
using Kind = Identity::Kind;

/// The words of a file, joined by `_`; empty where there is none.
std::string attribute(const fs::path& file) {
    std::ifstream stream(file);
    if (!stream.is_open()) note_shortage(errno);
    std::string text;
    for (std::string word; stream >> word;) text += (text.empty() ? "" : "_") + word;
    return text;
}

Identity whole(Kind kind, const std::string& name) { return {kind, name, name}; }

/// The kernel writes `naa.600a...`, multipath `3600a...`, and udev `wwn-0x600a...`.
Identity by_wwid(const std::string& wwid) {
    if (wwid.starts_with("naa.") || wwid.starts_with("eui."))
        return whole(Kind::lun, "wwn:0x" + wwid.substr(4));
    if (wwid.starts_with("3") || wwid.starts_with("2"))
        return whole(Kind::lun, "wwn:0x" + wwid.substr(1));
    return whole(Kind::shared, "wwid:" + wwid);
}

Identity partition_of(Identity disk, const std::string& number) {
    disk.disk += "-part" + number;
    return disk;
}

Identity of_folder(const fs::path& sys, const fs::path& folder);

/// The storage of a mapped device is the one below it, if there is only one.
Identity mapped(const fs::path& sys, const fs::path& folder, const std::string& uuid) {
    constexpr std::string_view multipath = "mpath-", part = "part", volume = "LVM-";
    constexpr std::size_t group_letters = 32;
    if (uuid.starts_with(multipath)) return by_wwid(uuid.substr(multipath.size()));
    Identity below;
    std::set<std::string> storages;
    std::error_code error;
    for (const auto& slave : fs::directory_iterator(folder / "slaves", error)) {
        below = of_folder(sys, slave.path());
        storages.insert(below.storage);
    }
    note_shortage(error.value());
    if (uuid.starts_with(part) && below.is_known())
        return partition_of(below, uuid.substr(part.size(), uuid.find('-') - part.size()));
    // Nodes made from one template have volumes of the same uuid on disks of their own.
    if (!below.is_known() || below.kind == Kind::local_device)
        return whole(Kind::local_device, local_name(attribute(folder / "dev")));
    const std::string group = uuid.starts_with(volume)
                                  ? "lvm:" + uuid.substr(volume.size(), group_letters)
                                  : "dm:" + uuid;
    return {Kind::shared, *storages.begin() + "#" + uuid,
            storages.size() == 1 ? below.storage : group};
}

Identity rbd_image(const fs::path& device) {
    const std::string space = attribute(device / "pool_ns");
    return domain::network_identity({.kind = domain::Source::Kind::network,
                                     .protocol = "rbd",
                                     .name = attribute(device / "pool") + "/" +
                                             (space.empty() ? "" : space + "/") +
                                             attribute(device / "name")});
}

Identity of_folder(const fs::path& sys, const fs::path& link) {
    std::error_code error;
    const fs::path folder = fs::canonical(link, error);
    if (error) return {};
    if (const std::string number = attribute(folder / "partition"); !number.empty())
        return partition_of(of_folder(sys, folder.parent_path()), number);
    if (const std::string uuid = attribute(folder / "dm/uuid"); !uuid.empty())
        return mapped(sys, folder, uuid);
    for (const char* file : {"wwid", "device/wwid"}) {
        if (const std::string wwid = attribute(folder / file); !wwid.empty()) return by_wwid(wwid);
    }
    const std::string name = folder.filename();
    if (name.starts_with("rbd")) return rbd_image(sys / "bus/rbd/devices" / name.substr(3));
    if (const std::string serial = attribute(folder / "serial"); !serial.empty())
        return whole(Kind::shared, "serial:" + serial);
    return whole(Kind::local_device, local_name(attribute(folder / "dev")));
}

/// DRBD lists its local replica as the device below it.
bool is_folder_built_in(const fs::path& link) {
    std::error_code error;
    const fs::path folder = fs::canonical(link, error);
    const std::string name = folder.filename();
    if (error || name.starts_with("drbd")) return false;
    if (fs::exists(folder / "partition", error)) return is_folder_built_in(folder.parent_path());
    bool is_stacked = false;
    for (const auto& slave : fs::directory_iterator(folder / "slaves", error)) {
        if (!is_folder_built_in(slave.path())) return false;
        is_stacked = true;
    }
    const auto lies_on = [&](const char* bus) {
        return folder.string().find(bus) != std::string::npos;
    };
    return is_stacked || name.starts_with("zd") || lies_on("/ata") || lies_on("/usb") ||
           (lies_on("/pci") && lies_on("/nvme/"));
}

}  // namespace

Identity device_identity(const fs::path& sys, const std::string& numbers) {
    const Identity identity = of_folder(sys, sys / "dev/block" / numbers);
    return identity.is_known() ? identity : whole(Kind::local_device, local_name(numbers));
}

bool is_built_in(const fs::path& sys, const std::string& numbers) {
    return is_folder_built_in(sys / "dev/block" / numbers);
}

std::string local_name(const std::string& numbers) {
    return "local:" + attribute("/proc/sys/kernel/random/boot_id").substr(0, 8) + ":" + numbers;
}

}  // namespace inquest::storage

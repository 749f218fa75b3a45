#include "vmguard/proxmox/config/twins.hpp"

#include "vmguard/proxmox/config/assessment.hpp"

#include <set>
#include <string>

namespace inquest::proxmox {
namespace {

using Belongings = std::set<std::string>;

/// A VM's card has its MAC address under the name of its model.
void add_addresses(const std::string& card, Belongings& all) {
    constexpr std::size_t mac_bytes = 17;
    for (const auto& [name, value] : parse_options(card, "")) {
        const std::size_t slash = value.find('/');
        if ((name == "ip" || name == "ip6") && slash != std::string::npos)
            all.insert(value.substr(0, slash));
        if (value.size() == mac_bytes && value[2] == ':' && !name.starts_with("gw"))
            all.insert(value);
    }
}

void add_volume(const std::string& drive, Belongings& all) {
    const Keys options = parse_options(drive, "file");
    if (value_of(options, "media") == "cdrom" || is_on(options, "ro")) return;
    all.insert({value_of(options, "file"), value_of(options, "volume")});
}

/// What two guests that run must not have in common.
Belongings belongings_of(const Survey& cluster, const std::string& id) {
    const Keys settings = cluster.guest(id).next_settings();
    Belongings all{value_of(parse_options(value_of(settings, "smbios1"), ""), "uuid")};
    for (const auto& [key, value] : settings) {
        if (is_numbered(key, {"net", "ipconfig"})) add_addresses(value, all);
        if (key == "rootfs" ||
            is_numbered(key, {"ide", "sata", "scsi", "virtio", "efidisk", "tpmstate", "mp"}))
            add_volume(value, all);
    }
    for (const domain::Disk& disk : assess_next_start(cluster, id).extra_disks) {
        if (disk.is_written()) all.insert({disk.source.path, disk.source.name});
    }
    all.erase("");
    return all;
}

}  // namespace

std::optional<Twin> twin_of(const Survey& cluster, const std::string& id) {
    const Belongings own = belongings_of(cluster, id);
    for (const auto& [other, guest] : cluster.guests) {
        if (other == id || is_on(guest.settings, "template")) continue;
        for (const std::string& one : belongings_of(cluster, other)) {
            if (own.contains(one)) return Twin{other, one};
        }
    }
    return std::nullopt;
}

}  // namespace inquest::proxmox

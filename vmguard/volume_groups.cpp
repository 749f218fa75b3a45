#include "vmguard/volume_groups.hpp"

#include "heartbeat/base/service/program_output.hpp"

#include <filesystem>
#include <sstream>

namespace inquest::vmguard {
namespace {

constexpr Duration listing_timeout = std::chrono::seconds(30);

}  // namespace

std::string volume_group_of(const std::string& path) {
    const std::filesystem::path folder = std::filesystem::path(path).parent_path();
    return folder.parent_path() == "/dev" && folder != "/dev/mapper" ? folder.filename() : "";
}

std::string list_physical_volumes() {
    const auto output = service::output_of(
        {"pvs", "--readonly", "--noheadings", "--segments", "--units", "b", "--nosuffix",
         "--options", "vg_name,pv_name,pe_start,vg_extent_size,pvseg_start,seg_start,lv_name"},
        listing_timeout);
    return output.is_late || output.has_failed ? "" : output.text;
}

void VolumeGroups::update_from(const std::string& listing) {
    std::map<std::string, Devices> listed;
    std::istringstream lines(listing);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream fields(line);
        std::string group, device, volume;
        // The line of a device without a group begins with its path.
        if (!(fields >> group >> device) || group.starts_with('/')) continue;
        Offsets& starts = listed[group][device];
        std::uint64_t data_start = 0, extent_bytes = 0, extent = 0, place_in_volume = 0;
        fields >> data_start >> extent_bytes >> extent >> place_in_volume >> volume;
        if (fields && place_in_volume == 0)
            starts[std::filesystem::path("/dev") / group / volume] =
                data_start + extent * extent_bytes;
    }
    const std::lock_guard lock(mutex_);
    for (auto& [group, devices] : listed) devices_[group] = std::move(devices);
}

VolumeGroups::Offsets VolumeGroups::blocks_for(const std::string& path) {
    const std::lock_guard lock(mutex_);
    Offsets blocks;
    for (const auto& [device, starts] : devices_[volume_group_of(path)])
        blocks[device] = starts.contains(path) ? starts.at(path) : 0;
    return blocks;
}

domain::DiskRead VolumeGroups::read(const std::string& path) {
    using Outcome = domain::DiskRead::Outcome;
    const domain::DiskRead direct = read_(path, 0);
    const std::string group = volume_group_of(path);
    if (direct.outcome != Outcome::missing || group.empty()) return direct;
    domain::DiskRead result = direct;
    for (const auto& [device, offset] : blocks_for(path)) {
        // LVM calls a physical volume that it does not find `[unknown]`.
        result = device.starts_with('/') ? read_(device, offset) : direct;
        // Unlike `missing`, an error interrupts the time for which this node has read the storage.
        if (result.outcome == Outcome::missing)
            return {Outcome::failed, "a physical volume of " + group + " is missing"};
        if (result.outcome != Outcome::good) break;
    }
    return result;
}

}  // namespace inquest::vmguard

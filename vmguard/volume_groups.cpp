#include "vmguard/volume_groups.hpp"

#include "heartbeat/service/program_output.hpp"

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
        {"pvs", "--readonly", "--noheadings", "--options", "vg_name,pv_name"}, listing_timeout);
    return output.is_late || output.has_failed ? "" : output.text;
}

void VolumeGroups::update_from(const std::string& listing) {
    std::map<std::string, std::vector<std::string>> listed;
    std::istringstream lines(listing);
    for (std::string line; std::getline(lines, line);) {
        std::string name, device;
        if (std::istringstream(line) >> name >> device) listed[name].push_back(device);
    }
    const std::lock_guard lock(mutex_);
    for (auto& [group, devices] : listed) devices_[group] = std::move(devices);
}

std::vector<std::string> VolumeGroups::devices_of(const std::string& group) {
    const std::lock_guard lock(mutex_);
    return devices_[group];
}

domain::DiskRead VolumeGroups::read(const std::string& path) {
    using Outcome = domain::DiskRead::Outcome;
    const domain::DiskRead direct = read_(path);
    const std::string group = volume_group_of(path);
    if (direct.outcome != Outcome::missing || group.empty()) return direct;
    const std::vector<std::string> devices = devices_of(group);
    domain::DiskRead result = direct;
    for (const std::string& device : devices) {
        // LVM calls a physical volume that it does not find `[unknown]`.
        result = device.starts_with('/') ? read_(device) : direct;
        // Unlike `missing`, an error interrupts the time for which this node has read the storage.
        if (result.outcome == Outcome::missing)
            return {Outcome::failed, "a physical volume of " + group + " is missing"};
        if (result.outcome != Outcome::good) break;
    }
    return result;
}

}  // namespace inquest::vmguard

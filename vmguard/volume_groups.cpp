#include "vmguard/volume_groups.hpp"

#include "heartbeat/service/program_output.hpp"

#include <filesystem>
#include <sstream>

namespace inquest::vmguard {
namespace {

/// `pvs` reads every block device of the node.
constexpr Duration listing_interval = std::chrono::minutes(1);
/// A longer wait would count as a read that hangs.
constexpr Duration listing_timeout = std::chrono::milliseconds(1500);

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

std::vector<std::string> VolumeGroups::devices_of(const std::string& group, Instant now) {
    const std::lock_guard lock(mutex_);
    if (now < next_listing_) return devices_[group];
    next_listing_ = after(now, listing_interval);
    std::istringstream lines(list_());
    // After a failure the last listing stays: the reads themselves are the evidence.
    if (!lines.str().empty()) devices_.clear();
    for (std::string line; std::getline(lines, line);) {
        std::string name, device;
        if (std::istringstream(line) >> name >> device) devices_[name].push_back(device);
    }
    return devices_[group];
}

domain::DiskRead VolumeGroups::read(const std::string& path, Instant now) {
    using Outcome = domain::DiskRead::Outcome;
    const domain::DiskRead direct = read_(path);
    const std::string group = volume_group_of(path);
    if (direct.outcome != Outcome::missing || group.empty()) return direct;
    const std::vector<std::string> devices = devices_of(group, now);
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

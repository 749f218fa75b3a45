#include "tests/sim/story/fence_levels.hpp"

#include "heartbeat/core/settings/fence_text.hpp"
#include "tests/sim/world/images.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

FenceDevice device_of(const std::string& means, const std::string& node) {
    FenceDevice device{.name = means + "-" + node,
                       .agent = "fence_" + (means == "bmc" ? "ipmilan" : means)};
    device.options.push_back({"ip", means == "bmc" ? node : device.name});
    if (means == "san" || means == "ceph") {
        device.proves = FenceProof::storage;
        device.covers = {means == "san" ? san_storage : ceph_storage};
    }
    return device;
}

}  // namespace

void give_fences(ClusterConfig& cluster, const std::vector<std::string>& levels) {
    std::vector<FenceDevice>& devices = cluster.devices;
    for (MemberConfig& member : cluster.members) {
        for (const std::string& written : levels) {
            auto level = parse_level(written);
            if (!level) continue;
            for (FenceMethod& part : *level) {
                if (part.device != "bmc" && part.device != "pdu" && part.device != "san" &&
                    part.device != "ceph")
                    continue;
                const FenceDevice device = device_of(part.device, member.name);
                part.device = device.name;
                if (std::find(devices.begin(), devices.end(), device) == devices.end())
                    devices.push_back(device);
            }
            member.fence.levels.push_back(std::move(*level));
        }
    }
}

}  // namespace inquest::sim

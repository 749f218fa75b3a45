// The fuzzer of timelines links this file without the rest of the world.
#include "heartbeat/config/duration.hpp"
#include "tests/sim/world/vms.hpp"
#include "vmguard/proxmox/config/startup.hpp"

namespace inquest::sim {

std::optional<VmStartup> startup_of(const Event& event) {
    std::string setting;
    for (const auto& [name, value] : event.options) {
        const auto time = config::parse_duration(value);
        const bool is_time = name != "order" && time;
        setting +=
            name + "=" + (is_time ? std::to_string(*time / std::chrono::seconds(1)) : value) + ",";
    }
    return proxmox::parse_startup(setting);
}

}  // namespace inquest::sim

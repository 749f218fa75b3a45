#include "vmguard/proxmox/config/node_request.hpp"

#include <nlohmann/json.hpp>

namespace inquest::proxmox {

/// `node_status` also says `maintenance` during a reboot, for which the guard has its own rule.
std::optional<bool> is_maintenance_requested(std::string_view status, const std::string& node) {
    const auto all = nlohmann::json::parse(status, nullptr, false);
    if (!all.is_object()) return std::nullopt;
    const nlohmann::json* part = &all;
    for (const char* key : {"node_request", node.c_str(), "maintenance"}) {
        if (!part->contains(key)) return false;
        part = &part->at(key);
    }
    return *part == 1 || *part == "1";
}

}  // namespace inquest::proxmox

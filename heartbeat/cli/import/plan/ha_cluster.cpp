#include "heartbeat/cli/import/plan/ha_cluster.hpp"

#include "vmguard/proxmox/config/protection.hpp"

#include <algorithm>

namespace inquest::cli::importing {

const Section* HaCluster::resource(const std::string& id) const {
    const auto found = std::ranges::find(resources.sections, id, &Section::name);
    return found == resources.sections.end() ? nullptr : &*found;
}

const Record* HaCluster::record(const std::string& id) const {
    const auto found = records.find(id);
    return found == records.end() || !found->second || is_replaced(id) ? nullptr : &*found->second;
}

bool HaCluster::has_damaged_record(const std::string& id) const {
    return records.contains(id) && !records.at(id);
}

bool HaCluster::is_replaced(const std::string& id) const {
    const auto found = records.find(id);
    const proxmox::Guest& guest = survey.guest(id);
    if (found == records.end() || !found->second || guest.node.empty()) return false;
    const proxmox::Keys& identity = found->second->identity;
    return guest.is_container != identity.contains("rootfs") ||
           proxmox::is_other_vm(identity, guest.settings);
}

std::string HaCluster::requested_state(const std::string& id) const {
    const Section* section = resource(id);
    if (section == nullptr) return "";
    const std::string state = proxmox::value_of(section->keys, "state");
    return state.empty() || state == "enabled" ? "started" : state;
}

bool HaCluster::manages(const std::string& id) const {
    const std::string state = requested_state(id);
    return !state.empty() && state != "ignored";
}

std::string HaCluster::original_state(const std::string& id) const {
    return manages(id) || record(id) == nullptr ? requested_state(id) : record(id)->state;
}

}  // namespace inquest::cli::importing

#include "vmguard/proxmox/without_quorum.hpp"

#include "heartbeat/config/files.hpp"

#include <set>

namespace inquest::proxmox {
namespace {

config::ProxmoxConfig settings_here() {
    const auto host = config::read_folder(config::folder_default);
    return host ? host->proxmox : config::ProxmoxConfig{};
}

}  // namespace

StartWay way_to_start(const Survey& cluster, const std::vector<std::string>& off,
                      const config::ProxmoxConfig& allowed) {
    std::set<std::string> missing;
    for (const auto& [name, keys] : cluster.nodes) {
        if (!cluster.online.contains(name)) missing.insert(name);
    }
    const bool lacks_nodes = !missing.empty();
    for (const std::string& member : off) missing.erase(cluster.node_named(member));
    return way_to_start({.is_quorate = cluster.is_quorate,
                         .are_missing_nodes_off = lacks_nodes && missing.empty(),
                         .may_lower_votes = allowed.lower_expected_votes,
                         .may_start_in_place = allowed.start_without_quorum});
}

unsigned votes_present(const Survey& cluster) {
    unsigned votes = 0;
    for (const auto& [name, keys] : cluster.nodes)
        votes += cluster.online.contains(name) ? count_of(keys, "quorum_votes", 1) : 0;
    return votes;
}

config::ProxmoxConfig allowed_here(const Survey& cluster) {
    return cluster.is_quorate ? config::ProxmoxConfig{} : settings_here();
}

bool may_have_lowered_votes(const Survey& cluster) {
    unsigned all = 0;
    for (const auto& [name, keys] : cluster.nodes) all += count_of(keys, "quorum_votes", 1);
    return all > 0 && 2 * votes_present(cluster) <= all && settings_here().lower_expected_votes;
}

}  // namespace inquest::proxmox

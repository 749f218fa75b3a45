#include "vmguard/proxmox/corosync_quorum.hpp"

namespace inquest::proxmox {

wire::Quorum corosync_quorum(const Survey& cluster) {
    wire::Quorum quorum{.name = "corosync"};
    unsigned expected = 0;
    for (const auto& [name, node] : cluster.nodes) {
        const unsigned votes = count_of(node, "quorum_votes", 1);
        expected += votes;
        if (cluster.online.contains(name))
            quorum.voters.push_back({{name}, static_cast<std::uint16_t>(votes)});
    }
    const Keys& settings = cluster.quorum;
    const bool has_device = settings.contains("model");
    if (has_device) {
        const bool is_lms = value_of(settings, "algorithm") == "lms";
        const unsigned votes = count_of(settings, "votes", is_lms ? expected - 1 : 1);
        expected += votes;
        quorum.voters.push_back({{value_of(settings, "host")}, static_cast<std::uint16_t>(votes)});
    }
    const bool is_pair = is_on(settings, "two_node") && cluster.nodes.size() == 2 && !has_device;
    quorum.needed = static_cast<std::uint16_t>(is_pair ? 1 : expected / 2 + 1);
    return quorum;
}

}  // namespace inquest::proxmox

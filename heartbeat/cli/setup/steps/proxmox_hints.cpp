#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"

#include "heartbeat/cli/setup/steps/output.hpp"

#include <cctype>

namespace inquest::cli::setup {

const proxmox::Survey& proxmox_cluster() {
    static const proxmox::Surveyed cluster =
        proxmox::is_installed() ? proxmox::survey_in_time() : proxmox::Survey{};
    if (!cluster) stop(cluster.error(), "");
    return *cluster;
}

std::string lower_case(std::string name) {
    for (char& letter : name)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return name;
}

std::string corosync_link(const std::string& own) {
    constexpr int links_max = 8;
    for (int number = 0; number < links_max && !own.empty(); ++number) {
        std::string link = "ring" + std::to_string(number) + "_addr";
        if (corosync_address(proxmox_cluster().self, link) == own) return link;
    }
    return "";
}

std::string corosync_address(const std::string& node, const std::string& link) {
    const proxmox::Survey& cluster = proxmox_cluster();
    const auto found = cluster.nodes.find(cluster.node_named(node));
    return found == cluster.nodes.end() || link.empty() ? ""
                                                        : proxmox::value_of(found->second, link);
}

}  // namespace inquest::cli::setup

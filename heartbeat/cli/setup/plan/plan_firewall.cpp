#include "heartbeat/cli/setup/plan/plan_firewall.hpp"

#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/steps/host_firewall.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

std::set<std::uint16_t> planned_udp_ports(const Plan& plan) {
    std::set<std::uint16_t> ports{firewall_bus_port, config::netconsole_port_default};
    if (!plan.state.founded()) ports.insert(config::beat_port);
    for (const AgreedPath& path : plan.state.paths) {
        if (is_ip(path.kind)) ports.insert(path.port);
    }
    return ports;
}

std::string surveyed_subnet(const Plan& plan, const std::string& address) {
    for (const PlannedNode& node : plan.nodes) {
        for (const Network& network : node.facts.networks) {
            if (network.address == address) return subnet_source(address, network.netmask);
        }
    }
    return address;
}

}  // namespace

Names nftables_nodes(const Plan& plan) {
    Names names;
    for (const PlannedNode* node : plan.all_nodes()) {
        if (node->facts.firewall == plain_nftables) names.push_back(node->name());
    }
    return names;
}

std::set<std::string> nftables_rules(const Plan& plan) {
    std::set<std::string> rules;
    for (const PlannedPath& path : plan.paths) {
        if (!path.is_used || !is_ip(path.kind)) continue;
        for (const auto& [node, address] : addresses_on(plan, path.name)) {
            const std::string source = surveyed_subnet(plan, address);
            rules.insert(nftables_rule({source, "udp", planned_udp_ports(plan)}));
            if (is_on(plan, "live_migration"))
                rules.insert(nftables_rule({source, "tcp", {firewall_migration_port}}));
        }
    }
    return rules;
}

bool members_have_rules(const Plan& plan) {
    bool has_any = false;
    for (const PlannedNode& node : plan.nodes) {
        const std::string& firewall = node.facts.firewall;
        if (node.is_new() || firewall.empty() || firewall == plain_nftables) continue;
        if (!node.facts.has_firewall_rules) return false;
        has_any = true;
    }
    return has_any;
}

bool needs_port(const std::string& option) {
    return option == "proxmox_page" || option == "announce_panics" || option == "live_migration" ||
           option == "detours" || option == "detour_storage";
}

bool has_all_rules(const Plan& plan) {
    return members_have_rules(plan) && !plan.has_new_nodes() &&
           std::ranges::none_of(options_of(plan), [](const Option& option) {
               return needs_port(option.key) && option.is_on && !option.was_on;
           });
}

Names firewall_phrases(const Plan& plan) {
    std::string ports = fmt::format("UDP {}", fmt::join(planned_udp_ports(plan), ","));
    if (std::ranges::count(firewalls(plan), proxmox_firewall_name) > 0)
        ports += fmt::format(", TCP {}", firewall_ssh_port);
    if (is_on(plan, "live_migration")) ports += fmt::format(", TCP {}", firewall_migration_port);
    if (is_on(plan, "proxmox_page")) ports += fmt::format(", TCP {}", config::proxmox_page_port);
    Names phrases{"unchanged", "the nodes need " + ports};
    if (plan.opens_firewall) phrases = {listing(firewalls(plan)) + ": add rules for " + ports};
    if (has_all_rules(plan)) phrases = {listing(firewalls(plan)) + " has the rules for " + ports};
    if (const Names by_hand = nftables_nodes(plan); !by_hand.empty())
        phrases.push_back("open nftables on " + listing(by_hand) + " yourself");
    return phrases;
}

}  // namespace inquest::cli::setup

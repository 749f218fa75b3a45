// Offers rules for the firewall of Proxmox VE. Without them it passes only the answers to this
// node's own datagrams, and drops panic messages and the keeper's heartbeats.
#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/service/program_output.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli::setup {
namespace {

constexpr std::uint16_t firewall_bus_port = 7741;

struct FirewallRule {
    std::string source;
    std::string ports;
};

Json firewall_part(const char* path) {
    const service::ProgramOutput output = service::output_of(
        {"pvesh", "get", path, "--output-format", "json"}, std::chrono::minutes(1));
    if (output.has_failed || output.is_late)
        tell(fmt::format("warning: `pvesh get {}` has failed; check the firewall yourself.", path));
    return Json::parse(output.text, nullptr, false);
}

bool is_firewall_on() {
    std::error_code ignored;
    return proxmox::is_installed() &&
           std::filesystem::exists("/etc/pve/firewall/cluster.fw", ignored) &&
           number_of(firewall_part("/cluster/firewall/options"), "enable").value_or(0) != 0;
}

/// Each address of a member gets its own rule, so a node that joins only adds rules.
std::vector<FirewallRule> missing_firewall_rules(const Session& session) {
    const config::HostConfig host = session.host();
    const std::uint16_t panic_port =
        config::netconsole_port(session.command.etc).value_or(config::netconsole_port_default);
    const Json present = firewall_part("/cluster/firewall/rules");
    std::vector<FirewallRule> missing;
    if (!present.is_array()) return missing;
    for (const config::Endpoint& endpoint : host.endpoints) {
        if (!config::is_ip(endpoint.address)) continue;
        const std::set ports{host.ports.at(endpoint.path.value), firewall_bus_port, panic_port};
        const FirewallRule rule{endpoint.address.text, fmt::format("{}", fmt::join(ports, ","))};
        const auto is_same = [&](const Json& one) {
            return text_of(one, "source") == rule.source && text_of(one, "dport") == rule.ports;
        };
        if (std::none_of(present.begin(), present.end(), is_same)) missing.push_back(rule);
    }
    return missing;
}

}  // namespace

void offer_firewall_rules(const Session& session) {
    if (!is_firewall_on()) return;
    const std::vector<FirewallRule> rules = missing_firewall_rules(session);
    if (rules.empty()) return;
    heading("Firewall");
    tell(
        "The firewall of Proxmox VE is on. By default it drops panic messages and some "
        "heartbeats. These rules for the datacenter let them pass:");
    for (const FirewallRule& rule : rules)
        tell(fmt::format("IN ACCEPT -source {} -p udp -dport {}", rule.source, rule.ports));
    if (!session.offers("firewall", "Add these rules?")) return;
    for (const FirewallRule& rule : rules) {
        if (!service::succeeds({"pvesh", "create", "/cluster/firewall/rules", "--type", "in",
                                "--action", "ACCEPT", "--proto", "udp", "--source", rule.source,
                                "--dport", rule.ports, "--enable", "1", "--comment", "Inquest"}))
            return tell("warning: pvesh has failed; add the rules under Datacenter > Firewall.");
    }
}

}  // namespace inquest::cli::setup

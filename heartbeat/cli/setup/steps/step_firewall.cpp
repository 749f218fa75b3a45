// Adds rules to the firewall. Without them it passes only the answers to this node's own
// datagrams, and drops panic messages and the keeper's heartbeats.
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/setup/steps/host_firewall.hpp"
#include "heartbeat/cli/setup/steps/node_facts.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/proxmox_rules.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace inquest::cli::setup {
namespace {

constexpr const char* rules_not_added = "They are not added without `firewall = true`.";

/// Perl's warnings may surround the one line of JSON.
Json firewall_part(const char* path) {
    const service::ProgramOutput output =
        service::output_of({"pvesh", "get", path, "--output-format", "json"},
                           std::chrono::minutes(1), service::Errors::kept);
    std::istringstream lines(output.text);
    std::string why = output.is_late ? "no answer within a minute" : "";
    for (std::string said; std::getline(lines, said);) {
        Json part = Json::parse(said, nullptr, false);
        if (part.is_structured() && !output.has_failed) return part;
        why += (why.empty() ? "" : " ") + said;
    }
    tell(fmt::format("warning: `pvesh get {}` has failed ({:.300}); check the firewall yourself.",
                     path, why.empty() ? "it gives no reason" : why));
    return Json::value_t::discarded;
}

/// Its name for the plan; empty: it is off. It counts as on where pvesh does not say.
std::string proxmox_firewall() {
    std::error_code ignored;
    if (!proxmox::is_installed() ||
        !std::filesystem::exists("/etc/pve/firewall/cluster.fw", ignored))
        return "";
    const Json options = firewall_part("/cluster/firewall/options");
    if (options.is_discarded()) return "Proxmox VE, whose pvesh fails";
    return number_of(options, "enable").value_or(0) != 0 ? proxmox_firewall_name : "";
}

std::set<std::uint16_t> udp_ports_on(const Session& session, const config::HostConfig& host,
                                     PathId path) {
    return {host.ports.at(path.value), firewall_bus_port,
            config::netconsole_port(session.command.etc).value_or(config::netconsole_port_default)};
}

/// An invited host adds its own rules as it joins. Until then its address may be a typing mistake.
bool adds_own_rules(const AgreedMember* member) {
    return member != nullptr && member->role != Role::witness &&
           member->join_state == AgreedMember::JoinState::invited;
}

/// The paths, the addresses and the policy, for a node whose inquestd has not started yet.
ClusterState state_in_files(const config::HostConfig& host) {
    ClusterState state;
    state.recovery = host.cluster.recovery;
    for (const auto& path : host.cluster.paths)
        state.paths.push_back({path.name, path.kind, path.fate});
    for (const config::Endpoint& end : host.endpoints)
        state.members.emplace_back().addresses.push_back({end.path, end.address.text});
    return state;
}

/// The paths whose traffic may take a detour. The others' rules stay on their interfaces: without
/// a yes for the storage, a guest with a forged address must not reach Ceph.
std::set<std::string> detoured_paths(const Session& session) {
    const ClusterState state =
        agreed_state(session.command).value_or(state_in_files(session.host()));
    const std::vector<std::string> carriers = expected_detour_paths(session, state);
    std::set<std::string> names;
    for (const AgreedPath& carrier : state.paths) {
        if (std::ranges::count(carriers, carrier.name) == 0) continue;
        for (const AgreedPath& path : state.paths) {
            if (path.fate != carrier.fate) names.insert(path.name);
        }
    }
    return names;
}

/// Those of the datacenter and of this host. The rules of a group get its interface.
Json rules_in_force() {
    Json all = Json::array();
    for (const std::string& place : {std::string("/cluster"), "/nodes/" + proxmox_cluster().self}) {
        for (const Json& rule : firewall_part((place + "/firewall/rules").c_str())) {
            all.push_back(rule);
            if (text_of(rule, "type") != "group" || text_of(rule, "iface").empty() ||
                number_of(rule, "enable").value_or(0) == 0)
                continue;
            const std::string group = "/cluster/firewall/groups/" + text_of(rule, "action");
            for (const Json& inner : firewall_part(group.c_str())) {
                if (inner.is_object()) all.emplace_back(inner)["iface"] = text_of(rule, "iface");
            }
        }
    }
    return all;
}

/// Without an interface if the address is not on this host at the moment.
config::LocalAddress local_end(const config::Endpoint& end) {
    const auto here = config::addresses_here().value_or(std::vector<config::LocalAddress>{});
    const auto found = std::ranges::find(here, end.address.text, &config::LocalAddress::address);
    return found == here.end() ? config::LocalAddress{"", end.address.text} : *found;
}

std::string own_interface(const config::HostConfig& host, PathId path) {
    for (const config::Endpoint& end : host.endpoints) {
        if (end.member == host.self && end.path == path) return local_end(end).interface;
    }
    return "";
}

/// Each address of a member gets its own rules, so a node that joins only adds rules.
std::vector<FirewallRule> member_firewall_rules(const Session& session) {
    const config::HostConfig host = session.host();
    const ClusterState state = agreed_state(session.command).value_or(ClusterState{});
    const auto excluded = host.cluster.recovery.value_or(RecoveryPolicy{}).migration_exclude;
    const std::set<std::string> detoured = detoured_paths(session);
    const Json present = detoured.empty() ? Json::array() : rules_in_force();
    std::vector<FirewallRule> rules;
    const auto add = [&](const FirewallRule& rule) {
        if (std::ranges::count(rules, rule) == 0) rules.push_back(rule);
    };
    for (const config::Endpoint& endpoint : host.endpoints) {
        if (!config::is_ip(endpoint.address)) continue;
        if (endpoint.member != host.self && adds_own_rules(state.member(endpoint.member))) continue;
        const std::string& source = endpoint.address.text;
        add({source,
             fmt::format("{}", fmt::join(udp_ports_on(session, host, endpoint.path), ","))});
        if (host.member(endpoint.member).role == Role::witness) continue;
        const std::string& path = host.cluster.paths.at(endpoint.path.value).name;
        // Proxmox admits ssh, and so migrations, only from its main network.
        if (std::ranges::count(excluded, path) == 0)
            add({source, std::to_string(firewall_ssh_port), "tcp"});
        if (!detoured.contains(path)) continue;
        std::ranges::for_each(unbound_rules(present, own_interface(host, endpoint.path), source),
                              add);
    }
    return rules;
}

/// Those who reach Proxmox's own page. Its IP set `management` includes the local network, but a
/// rule can name that set only where the administrator has made it.
std::string management_source() {
    for (const Json& set : firewall_part("/cluster/firewall/ipset")) {
        if (text_of(set, "name") == "management") return "+dc/management";
    }
    std::istringstream words(
        service::output_of({"pve-firewall", "localnet"}, std::chrono::minutes(1)).text);
    for (std::string word; words >> word;) {
        if (word == "local_network:" && words >> word) return word;
    }
    return "";
}

void add_missing_rules(const Session& session, std::vector<FirewallRule> rules,
                       const char* dropped) {
    const Json present = firewall_part("/cluster/firewall/rules");
    if (!present.is_array()) return;
    std::erase_if(rules, [&](const FirewallRule& rule) { return is_rule_among(present, rule); });
    if (rules.empty()) return;
    heading("Firewall");
    tell(
        fmt::format("The firewall of Proxmox VE is on. By default it drops {}. These rules for the "
                    "datacenter let them pass:",
                    dropped));
    for (const FirewallRule& rule : rules) tell(rule_text(rule));
    if (!session.says_yes("firewall")) return tell(rules_not_added);
    for (const FirewallRule& rule : rules) {
        if (!service::succeeds(rule_command(rule)))
            return tell("warning: pvesh has failed; add the rules under Datacenter > Firewall.");
    }
}

/// A host's firewall admits the whole subnet, because a node that joins later cannot change it.
std::set<std::string> path_sources(const config::HostConfig& host, PathId path,
                                   const config::LocalAddress& own) {
    std::set<std::string> sources{subnet_source(own.address, own.netmask)};
    for (const config::Endpoint& end : host.endpoints) {
        if (end.path == path && !is_in_subnet(own, end.address.text))
            sources.insert(end.address.text);
    }
    return sources;
}

std::vector<PortOpening> host_openings(const Session& session) {
    const config::HostConfig host = session.host();
    const bool migrates =
        config::has_managed_tls(session.command.etc) || session.says_yes("live_migration");
    std::vector<PortOpening> openings;
    for (const config::Endpoint& end : host.endpoints) {
        if (end.member != host.self || !is_ip(host.cluster.paths.at(end.path.value).kind)) continue;
        const config::LocalAddress own = local_end(end);
        for (const std::string& source : path_sources(host, end.path, own)) {
            openings.push_back(
                {source, "udp", udp_ports_on(session, host, end.path), own.interface});
            if (migrates)
                openings.push_back({source, "tcp", {firewall_migration_port}, own.interface});
        }
    }
    return openings;
}

std::vector<std::vector<std::string>> host_detour_commands(const Session& session,
                                                           const std::string& firewall) {
    std::vector<std::vector<std::string>> commands;
    const config::HostConfig host = session.host();
    const std::set<std::string> detoured = detoured_paths(session);
    std::set<std::string> interfaces;
    std::vector<PortOpening> openings;
    for (const config::Endpoint& end : host.endpoints) {
        if (end.member != host.self || !config::is_ip(end.address)) continue;
        const config::LocalAddress own = local_end(end);
        interfaces.insert(own.interface);
        if (!detoured.contains(host.cluster.paths.at(end.path.value).name)) continue;
        for (const std::string& source : path_sources(host, end.path, own))
            openings.push_back({.source = source, .interface = own.interface});
    }
    for (const PortOpening& opening : openings) {
        for (const auto& words : detour_commands(firewall, opening, interfaces)) {
            if (std::ranges::count(commands, words) == 0) commands.push_back(words);
        }
    }
    return commands;
}

void show_nftables_rules(const Session& session) {
    heading("Firewall");
    tell(std::string("nftables filters this node's ports. ") + nftables_advice);
    for (const PortOpening& opening : host_openings(session))
        print("  " + nftables_rule(opening) + "\n");
    if (!detoured_paths(session).empty())
        tell("For detours, your rules for the other nodes must name addresses, not interfaces.");
}

void add_host_rules(const Session& session, const std::string& firewall) {
    std::vector<std::vector<std::string>> commands;
    std::string shown;
    for (const PortOpening& opening : host_openings(session)) {
        const auto needed = opening_commands(firewall, opening);
        if (needed.empty()) continue;
        commands.insert(commands.end(), needed.begin(), needed.end());
        shown += fmt::format("  allow {} {} from {}\n", opening.protocol,
                             fmt::join(opening.ports, ","), opening.source);
    }
    for (const auto& words : host_detour_commands(session, firewall)) {
        commands.push_back(words);
        shown += fmt::format("  for detours: {}\n", fmt::join(words, " "));
    }
    if (commands.empty()) return;
    heading("Firewall");
    tell(firewall + " is on. The other nodes need these rules:");
    print(shown);
    if (!session.says_yes("firewall")) return tell(rules_not_added);
    if (!std::ranges::all_of(commands, service::succeeds))
        stop(firewall + " has refused a rule", "add the rules yourself, and run it again");
}

}  // namespace

std::string active_firewall() {
    const std::string name = proxmox_firewall();
    return name.empty() ? host_firewall() : name;
}

bool has_firewall_rules(const Session& session, const std::string& firewall) {
    if (firewall == "ufw" || firewall == "firewalld")
        return host_detour_commands(session, firewall).empty() &&
               std::ranges::all_of(host_openings(session), [&](const PortOpening& opening) {
                   return opening_commands(firewall, opening).empty();
               });
    if (firewall != proxmox_firewall_name) return false;
    std::vector<FirewallRule> rules = member_firewall_rules(session);
    if (const auto page = config::proxmox_page(session.command.etc).endpoint)
        rules.push_back({"", std::to_string(page->port), "tcp"});
    const Json present = firewall_part("/cluster/firewall/rules");
    return present.is_array() && std::ranges::all_of(rules, [&](const FirewallRule& rule) {
               return is_rule_among(present, rule);
           });
}

void open_firewall(const Session& session) {
    if (session.says_yes("plan.keeps_firewall")) return;
    if (!proxmox_firewall().empty())
        return add_missing_rules(
            session, member_firewall_rules(session),
            "panic messages, some heartbeats, and ssh outside its main network");
    const std::string firewall = host_firewall();
    if (firewall == plain_nftables) return show_nftables_rules(session);
    if (!firewall.empty()) add_host_rules(session, firewall);
}

void open_page_port(const Session& session, const std::string& port) {
    if (session.says_yes("plan.keeps_firewall") || proxmox_firewall().empty()) return;
    const std::string source = management_source();
    if (source.empty())
        return tell("warning: `pve-firewall localnet` has failed; allow TCP port " + port +
                    " yourself.");
    add_missing_rules(session, {{source, port, "tcp"}}, "requests for the status page");
}

}  // namespace inquest::cli::setup

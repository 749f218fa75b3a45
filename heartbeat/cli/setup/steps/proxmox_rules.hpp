// The rules that setup adds to the firewall of Proxmox VE. Pure.
#pragma once

#include "heartbeat/cli/text/reply.hpp"

#include <string>
#include <vector>

namespace inquest::cli::setup {

/// It accepts what comes in, on any interface.
struct FirewallRule {
    std::string source;
    std::string ports;
    std::string protocol = "udp";
    std::string macro{};
    std::string destination{};
    std::string source_ports{};

    friend bool operator==(const FirewallRule&, const FirewallRule&) = default;
};

/// `present` is a list of rules, as pvesh gives it. An empty source stands for any.
bool is_rule_among(const Json& present, const FirewallRule& rule);

/// What the rules of `present` accept only on `interface`, for a member's address. A detour
/// brings its packets in on another one. Proxmox's own rules, such as corosync's, go by
/// addresses alone.
std::vector<FirewallRule> unbound_rules(const Json& present, const std::string& interface,
                                        const std::string& source);

/// As in cluster.fw.
std::string rule_text(const FirewallRule& rule);
std::vector<std::string> rule_command(const FirewallRule& rule);

}  // namespace inquest::cli::setup

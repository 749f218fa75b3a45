// What a plan says about the nodes' firewalls. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

/// The nodes with plain nftables, which only their administrator opens.
Names nftables_nodes(const Plan& plan);
/// The rules that those nodes need.
std::set<std::string> nftables_rules(const Plan& plan);

/// True if members have a firewall that setup can open, and each of those has its rules.
bool members_have_rules(const Plan& plan);
/// True if they have, and the plan brings no new node or port.
bool has_all_rules(const Plan& plan);
bool needs_port(const std::string& option);

Names firewall_phrases(const Plan& plan);

}  // namespace inquest::cli::setup

// What a plan says about the nodes' firewalls. Pure.
#pragma once

#include "heartbeat/cli/rollout/plan.hpp"

namespace inquest::cli::rollout {

/// The nodes with plain nftables, which only their administrator opens.
Names nftables_nodes(const Plan& plan);
/// The rules that those nodes need.
std::set<std::string> nftables_rules(const Plan& plan);

Names firewall_phrases(const Plan& plan);

}  // namespace inquest::cli::rollout

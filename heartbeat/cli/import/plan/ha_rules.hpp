// The groups and rules that pve-ha-manager applies.
#pragma once

#include "heartbeat/cli/import/plan/ha_cluster.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli::importing {

struct Rule {
    enum class Kind : std::uint8_t { nodes, together, apart };

    Kind kind = Kind::nodes;
    std::string name{};
    bool is_group = false;
    std::set<std::string> resources{};
    std::map<std::string, std::uint64_t> nodes{};  ///< with their priorities, the highest best
    bool is_strict = false;
    bool is_negative = false;  ///< `nodes` has those that the configured rule does not name
    Words unknown_keys{};      ///< any of them may change what the rule means

    /// `group fast` or `rule fast`
    std::string title() const { return (is_group ? "group " : "rule ") + name; }
};

/// Without the rules that are disabled or unknown, or that ha-manager drops for a conflict;
/// `warnings` names those. Overlapping `together` rules are merged, and their resources share a
/// `nodes` rule.
std::vector<Rule> effective_rules(const HaCluster& ha, Words& warnings);

/// The enabled rules that have a key which Inquest does not understand.
std::vector<Rule> unknown_rules(const HaCluster& ha);

/// The pairs that ha-manager keeps apart although no rule names both: a resource inherits the
/// `apart` rules of those that it stays together with. `rules` are the effective ones.
std::vector<Rule> inferred_apart_rules(const std::vector<Rule>& rules);

}  // namespace inquest::cli::importing

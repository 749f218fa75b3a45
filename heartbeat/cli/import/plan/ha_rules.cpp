// Sources: the checks and transforms of PVE::HA::Rules and its plugins, and PVE::HA::Groups.
#include "heartbeat/cli/import/plan/ha_rules.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>

namespace inquest::cli::importing {
namespace {

using Kind = Rule::Kind;
using Rules = std::vector<Rule>;

std::size_t shared_resources(const Rule& a, const Rule& b) {
    return static_cast<std::size_t>(std::ranges::count_if(
        a.resources, [&](const std::string& one) { return b.resources.contains(one); }));
}

/// Empty for a list with priorities, which ha-manager rejects as it does a list of all nodes.
std::map<std::string, std::uint64_t> other_nodes(const HaCluster& ha, const Rule& rule) {
    std::map<std::string, std::uint64_t> others;
    if (std::ranges::any_of(rule.nodes, [](const auto& node) { return node.second != 0; }))
        return others;
    for (const auto& [name, keys] : ha.survey.nodes) {
        if (!rule.nodes.contains(lower_case(name))) others[lower_case(name)] = 0;
    }
    return others;
}

Rule rule_of(const HaCluster& ha, const Section& section) {
    using proxmox::value_of;
    const bool is_negative = value_of(section.keys, "affinity") == "negative";
    const Words resources = split_list(value_of(section.keys, "resources"));
    Rule rule{.name = section.name,
              .resources = {resources.begin(), resources.end()},
              .nodes = parse_node_list(value_of(section.keys, "nodes")),
              .is_strict = proxmox::is_on(section.keys, "strict"),
              .unknown_keys = section.unknown_keys};
    if (section.type == "resource-affinity") {
        rule.kind = is_negative ? Kind::apart : Kind::together;
    } else if (is_negative) {
        rule.is_negative = true;
        rule.nodes = other_nodes(ha, rule);
    }
    return rule;
}

Rules configured_rules(const HaCluster& ha, Words& warnings) {
    using proxmox::is_on;
    using proxmox::value_of;
    Rules rules;
    for (const Section& group : ha.groups.sections) {
        Rule rule{.name = group.name,
                  .is_group = true,
                  .nodes = parse_node_list(value_of(group.keys, "nodes")),
                  .is_strict = is_on(group.keys, "restricted"),
                  .unknown_keys = group.unknown_keys};
        for (const Section& resource : ha.resources.sections) {
            if (value_of(resource.keys, "group") == group.name)
                rule.resources.insert(resource.type + ":" + resource.name);
        }
        if (rule.resources.empty()) continue;
        rules.push_back(std::move(rule));
    }
    for (const Section& section : ha.rules.sections) {
        // The CRM copies a group into a rule of this name, and the group wins while both exist.
        if (std::ranges::any_of(rules, [&](const Rule& one) {
                return one.is_group && "ha-group-" + one.name == section.name;
            }))
            continue;
        Rule rule = rule_of(ha, section);
        // ha-manager asks only whether the key exists, so `disable 0` disables a rule too.
        if (section.keys.contains("disable"))
            warnings.push_back(rule.title() + " is not imported: it is disabled");
        else
            rules.push_back(std::move(rule));
    }
    return rules;
}

/// One rule for each set of `together` rules that share resources, with the first name among them.
Rules merged_together_rules(const Rules& rules) {
    Rules merged;
    for (Rule rule : rules) {
        if (rule.kind != Kind::together) continue;
        std::erase_if(merged, [&](const Rule& other) {
            if (shared_resources(rule, other) == 0) return false;
            rule.resources.insert(other.resources.begin(), other.resources.end());
            rule.name = std::min(rule.name, other.name);
            return true;
        });
        merged.push_back(std::move(rule));
    }
    return merged;
}

/// ha-manager runs all checks on the configured rules, and then drops each rule that one names.
class Conflicts {
 public:
    Conflicts(const Rules& rules, std::size_t node_count) : rules_(rules) {
        for (const Rule& rule : rules) {
            if (rule.kind != Kind::nodes) check_resource_rule(rule);
            if (rule.kind == Kind::apart) check_apart_rule(rule, node_count);
            if (rule.is_negative && rule.nodes.empty())
                drop({&rule}, "it avoids all nodes, or gives them priorities");
            if (rule.kind == Kind::nodes && touching(rule, Kind::nodes).size() > 1)
                drop({&rule}, "a resource of it has two groups or node affinity rules");
        }
        for (const Rule& merged : merged_together_rules(rules)) check_together_rules(merged);
    }

    /// Empty: the rule applies.
    std::string of(const Rule& rule) const {
        const auto found = reasons_.find(&rule);
        return found == reasons_.end() ? "" : found->second;
    }

 private:
    using Some = std::vector<const Rule*>;

    Some touching(const Rule& rule, Kind kind, std::size_t least = 1) const {
        Some found;
        for (const Rule& other : rules_) {
            if (other.kind == kind && shared_resources(rule, other) >= least)
                found.push_back(&other);
        }
        return found;
    }

    void drop(const Some& rules, const char* why, const Some& others = {}) {
        for (const Rule* rule : rules) reasons_.emplace(rule, why);
        for (const Rule* rule : others) reasons_.emplace(rule, why);
    }

    void check_resource_rule(const Rule& rule) {
        if (rule.resources.size() < 2) drop({&rule}, "it has only one resource");
        const Some placing = touching(rule, Kind::nodes);
        const auto has_priorities = [](const Rule* one) {
            return std::ranges::any_of(one->nodes, [&](const auto& node) {
                return node.second != one->nodes.begin()->second;
            });
        };
        if (std::ranges::any_of(placing, has_priorities))
            drop({&rule}, "node priorities and resource affinity exclude each other", placing);
    }

    void check_apart_rule(const Rule& rule, std::size_t node_count) {
        if (rule.resources.size() > node_count)
            drop({&rule}, "it separates more resources than there are nodes");
        const Some placing = touching(rule, Kind::nodes);
        Rule all;
        for (const Rule* one : placing) {
            all.nodes.insert(one->nodes.begin(), one->nodes.end());
            all.resources.insert(one->resources.begin(), one->resources.end());
        }
        if (all.nodes.size() < shared_resources(rule, all))
            drop({&rule}, "too few nodes are allowed to keep the resources apart", placing);
    }

    void check_together_rules(const Rule& merged) {
        const Some parts = touching(merged, Kind::together);
        if (const Some apart = touching(merged, Kind::apart, 2); !apart.empty())
            drop(parts, "two resources are to be both together and apart", apart);
        if (const Some placing = touching(merged, Kind::nodes); placing.size() > 1)
            drop(parts, "resources that stay together have different node rules", placing);
    }

    const Rules& rules_;
    std::map<const Rule*, std::string> reasons_;
};

/// `avoids` has the resources of each resource's `apart` rules.
void add_inferred_pairs(const Rule& together,
                        const std::map<std::string, std::set<std::string>>& avoids, Rules& pairs) {
    for (const auto& [other, avoided] : avoids) {
        if (together.resources.contains(other) ||
            std::ranges::find_first_of(avoided, together.resources) == avoided.end())
            continue;
        for (const std::string& partner : together.resources) {
            const std::set<std::string> pair{partner, other};
            if (!avoided.contains(partner) &&
                std::ranges::count(pairs, pair, &Rule::resources) == 0)
                pairs.push_back({.kind = Kind::apart, .name = together.name, .resources = pair});
        }
    }
}

}  // namespace

std::vector<Rule> effective_rules(const HaCluster& ha, Words& warnings) {
    Rules configured = configured_rules(ha, warnings);
    std::erase_if(configured, [&](const Rule& rule) {
        if (rule.unknown_keys.empty()) return false;
        warnings.push_back(rule.title() + " is not imported: Inquest does not understand " +
                           listing(rule.unknown_keys));
        return true;
    });
    const Conflicts conflicts(configured, ha.survey.nodes.size());
    Rules rules;
    for (const Rule& rule : configured) {
        if (const std::string why = conflicts.of(rule); !why.empty())
            warnings.push_back(rule.title() +
                               " is not imported, and ha-manager drops it too: " + why);
        else
            rules.push_back(rule);
    }
    const Rules merged = merged_together_rules(rules);
    std::erase_if(rules, [](const Rule& rule) { return rule.kind == Kind::together; });
    for (const Rule& together : merged) {
        for (Rule& rule : rules) {
            if (rule.kind == Kind::nodes && shared_resources(rule, together) > 0)
                rule.resources.insert(together.resources.begin(), together.resources.end());
        }
        rules.push_back(together);
    }
    return rules;
}

std::vector<Rule> unknown_rules(const HaCluster& ha) {
    Words reported;
    Rules rules = configured_rules(ha, reported);
    std::erase_if(rules, [](const Rule& rule) { return rule.unknown_keys.empty(); });
    return rules;
}

std::vector<Rule> inferred_apart_rules(const std::vector<Rule>& rules) {
    std::map<std::string, std::set<std::string>> avoids;
    for (const Rule& rule : rules) {
        if (rule.kind != Kind::apart) continue;
        for (const std::string& one : rule.resources)
            avoids[one].insert(rule.resources.begin(), rule.resources.end());
    }
    Rules pairs;
    for (const Rule& rule : rules) {
        if (rule.kind == Kind::together) add_inferred_pairs(rule, avoids, pairs);
    }
    return pairs;
}

}  // namespace inquest::cli::importing

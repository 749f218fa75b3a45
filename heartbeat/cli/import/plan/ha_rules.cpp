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

void warn_of_unknown_keys(const Section& section, const Rule& rule, Words& warnings) {
    if (!section.unknown_keys.empty())
        warnings.push_back(rule.title() + ": no counterpart for " + listing(section.unknown_keys));
}

Rules configured_rules(const HaCluster& ha, Words& warnings) {
    using proxmox::is_on;
    using proxmox::value_of;
    Rules rules;
    for (const Section& group : ha.groups.sections) {
        Rule rule{.name = group.name,
                  .is_group = true,
                  .nodes = parse_node_list(value_of(group.keys, "nodes")),
                  .is_strict = is_on(group.keys, "restricted")};
        for (const Section& resource : ha.resources.sections) {
            if (value_of(resource.keys, "group") == group.name)
                rule.resources.insert(resource.type + ":" + resource.name);
        }
        if (rule.resources.empty()) continue;
        warn_of_unknown_keys(group, rule, warnings);
        rules.push_back(std::move(rule));
    }
    for (const Section& section : ha.rules.sections) {
        // The CRM copies a group into a rule of this name, and the group wins while both exist.
        if (std::ranges::any_of(rules, [&](const Rule& one) {
                return one.is_group && "ha-group-" + one.name == section.name;
            }))
            continue;
        const std::string affinity = value_of(section.keys, "affinity");
        const Words resources = split_list(value_of(section.keys, "resources"));
        Rule rule{.kind = affinity.empty()         ? Kind::nodes
                          : affinity == "positive" ? Kind::together
                                                   : Kind::apart,
                  .name = section.name,
                  .resources = {resources.begin(), resources.end()},
                  .nodes = parse_node_list(value_of(section.keys, "nodes")),
                  .is_strict = is_on(section.keys, "strict")};
        if (is_on(section.keys, "disable")) {
            warnings.push_back(rule.title() + " is not imported: it is disabled");
            continue;
        }
        warn_of_unknown_keys(section, rule, warnings);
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

}  // namespace

std::vector<Rule> effective_rules(const HaCluster& ha, Words& warnings) {
    const Rules configured = configured_rules(ha, warnings);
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

}  // namespace inquest::cli::importing

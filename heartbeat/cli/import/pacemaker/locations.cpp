#include "heartbeat/cli/import/pacemaker/locations.hpp"

#include "heartbeat/cli/import/pacemaker/node_rules.hpp"
#include "heartbeat/cli/import/pacemaker/unknown_keys.hpp"

#include <algorithm>
#include <optional>
#include <set>

namespace inquest::cli::importing::pacemaker {
namespace {

bool is_for_promotion(pugi::xml_node element) {
    return is_one_of(element.attribute("role").value(), {"master", "promoted"});
}

Words located_resources(const Cib& cib, pugi::xml_node constraint, Attributes& settings,
                        Notes& notes) {
    Words resources{settings.take("rsc")};
    for (const pugi::xml_node set : constraint.children("resource_set")) {
        if (is_for_promotion(cib.resolved(set))) continue;
        for (const pugi::xml_node reference : cib.resolved(set).children("resource_ref"))
            resources.push_back(id_of(reference));
    }
    const std::string pattern = settings.take("rsc-pattern");
    if (pattern.empty()) return resources;
    const bool is_inverted = pattern.starts_with('!');
    const auto found = matching(pattern.substr(is_inverted ? 1 : 0), cib.top_level_ids);
    if (!found) {
        notes.task(id_of(constraint),
                   "The pattern is invalid or too complex. Set `nodes` or `prefer` in vms.toml.");
        return resources;
    }
    const std::set<std::string> matches(found->begin(), found->end());
    for (const std::string& id : cib.top_level_ids) {
        if (matches.contains(id) != is_inverted) resources.push_back(id);
    }
    return resources;
}

/// The location of one member of a group holds for the whole group.
std::set<std::string> with_their_groups(const Cib& cib, const Words& resources) {
    std::set<std::string> all;
    for (const std::string& resource : resources) {
        for (const std::string& id : cib.primitives_of(resource)) {
            if (!all.insert(id).second) continue;
            const Words group = cib.primitives_of(cib.primitives.at(id).group);
            all.insert(group.begin(), group.end());
        }
    }
    return all;
}

std::optional<NodeScores> rule_scores(const Cib& cib, pugi::xml_node rule) {
    const Attributes settings = attributes_of(rule);
    const std::string attribute = settings.get("score-attribute");
    NodeScores scores;
    for (const ClusterNode& node : cib.nodes) {
        const std::optional<bool> holds = rule_holds(cib, rule, node);
        if (holds == false) continue;
        const auto score =
            parse_score(attribute.empty() ? settings.get("score") : node.attributes.get(attribute));
        if (!holds || !score) return std::nullopt;
        scores[node.member] = *score;
    }
    return scores;
}

void add_to(NodeScores& sum, const NodeScores& scores) {
    for (const auto& [node, score] : scores) sum[node] = add_scores(sum[node], score);
}

NodeScores constraint_scores(const Cib& cib, pugi::xml_node constraint, Attributes& settings,
                             Notes& notes) {
    const std::string id = id_of(constraint);
    NodeScores scores;
    if (const std::string uname = settings.take("node"); !uname.empty()) {
        const auto score = settings.take("score", parse_score);
        if (!score)
            cib.fail(constraint, "has no valid score", "write a number, INFINITY or -INFINITY");
        if (const ClusterNode* node = cib.node(uname))
            scores[node->member] = *score;
        else
            notes.omit(id, "location on a node that is no member");
    }
    for (const pugi::xml_node written : constraint.children("rule")) {
        const pugi::xml_node rule = cib.resolved(written);
        if (is_for_promotion(rule)) {
            notes.omit(id, "location of a promoted instance");
        } else if (const auto found = rule_scores(cib, rule)) {
            add_to(scores, *found);
            notes.differs(id,
                          "The rule is evaluated once, with today's nodes and their attributes.");
        } else {
            notes.task(id,
                       "The rule is left out, because it needs more than permanent node "
                       "attributes, or has an unknown key. Set "
                       "`nodes` or `prefer` in vms.toml, or `on_network_loss` in place of a ping.");
        }
    }
    return scores;
}

void read_location(const Cib& cib, pugi::xml_node constraint, Locations& locations, Notes& notes) {
    const std::string id = id_of(constraint);
    if (!is_understood(cib, constraint, notes)) return;
    if (is_for_promotion(constraint)) return notes.omit(id, "location of a promoted instance");
    Attributes settings = attributes_of(constraint);
    settings.take("role");
    const NodeScores scores = constraint_scores(cib, constraint, settings, notes);
    if (settings.get("resource-discovery") == "exclusive")
        notes.task(id,
                   "Exclusive discovery bans the nodes without such a constraint, and the import "
                   "does not. Set `nodes` in vms.toml.");
    bool is_used = false;
    for (const std::string& name :
         with_their_groups(cib, located_resources(cib, constraint, settings, notes))) {
        add_to(locations[name], scores);
        const Primitive& resource = cib.primitives.at(name);
        is_used = is_used || resource.type == "VirtualDomain" || resource.standard == "stonith";
    }
    if (!is_used) return notes.omit(id, "location of a resource that is no VM");
    if (id.starts_with("cli-") && !scores.empty())
        notes.task(
            id,
            "A manual move has left this constraint, and it is imported. If you do not want it, "
            "run `crm_resource --clear` and import again.");
    report_rest(settings, "constraint option", id, notes);
}

/// A resource cannot run where one that it must be with cannot.
void propagate_bans(const Relations& relations, Locations& locations) {
    std::map<std::string, Words> dependents;
    for (const Relation& pair : relations.colocations) {
        if (pair.score == infinity) dependents[pair.primary].push_back(pair.dependent);
    }
    std::set<std::string> changed;
    for (const auto& [id, list] : dependents) changed.insert(id);
    while (!changed.empty()) {
        const std::string primary = changed.extract(changed.begin()).value();
        const NodeScores& allowed = locations.at(primary);
        const auto is_banned = [&](const auto& node) { return !allowed.contains(node.first); };
        for (const std::string& id : dependents[primary]) {
            if (std::erase_if(locations.at(id), is_banned) > 0) changed.insert(id);
        }
    }
}

}  // namespace

Locations read_locations(Cib& cib, const Relations& relations, Notes& notes) {
    NodeScores initial;
    if (cib.properties.take("symmetric-cluster", parse_boolean).value_or(true)) {
        for (const ClusterNode& node : cib.nodes) initial[node.member] = 0;
    }
    Locations locations;
    for (const std::string& id : cib.primitive_ids) locations[id] = initial;
    for (const pugi::xml_node constraint : cib.section("constraints").children("rsc_location"))
        read_location(cib, constraint, locations, notes);
    for (auto& [id, scores] : locations) {
        const auto is_avoided = [](const auto& node) {
            return node.second != -infinity && node.second < 0;
        };
        if (std::ranges::any_of(scores, is_avoided))
            notes.differs(id, "A negative score excludes the node, whatever the stickiness.");
        std::erase_if(scores, [](const auto& node) { return node.second < 0; });
    }
    propagate_bans(relations, locations);
    return locations;
}

}  // namespace inquest::cli::importing::pacemaker

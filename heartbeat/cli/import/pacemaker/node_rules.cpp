#include "heartbeat/cli/import/pacemaker/node_rules.hpp"

#include "heartbeat/cli/import/pacemaker/unknown_keys.hpp"
#include "heartbeat/cli/import/plan/ha_files.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>

namespace inquest::cli::importing::pacemaker {
namespace {

/// Also ends a cycle of references.
constexpr int rule_parts_max = 256;

int compare_values(const std::string& one, const std::string& other, const std::string& type) {
    char *one_end = nullptr, *other_end = nullptr;
    const double left = std::strtod(one.c_str(), &one_end),
                 right = std::strtod(other.c_str(), &other_end);
    if (type == "string" || one_end == one.c_str() || other_end == other.c_str())
        return lower_case(one).compare(lower_case(other));
    const double difference =
        type == "integer" ? std::trunc(left) - std::trunc(right) : left - right;
    if (difference < 0) return -1;
    return difference > 0 ? 1 : 0;
}

std::optional<bool> expression_holds(const Cib& cib, const Attributes& expression,
                                     const ClusterNode& node) {
    const std::string name = expression.get("attribute"), operation = expression.get("operation");
    std::string type = expression.get("type");
    const auto has_it = [&](const ClusterNode& one) {
        return one.attributes.values.contains(name);
    };
    if (std::ranges::none_of(cib.nodes, has_it) ||
        !is_one_of(expression.get("value-source"), {"", "literal"}))
        return std::nullopt;
    if (operation == "defined") return has_it(node);
    if (operation == "not_defined") return !has_it(node);
    if (!has_it(node)) return operation == "ne";
    if (type.empty() && is_one_of(operation, {"eq", "ne"})) type = "string";
    const int order = compare_values(node.attributes.get(name), expression.get("value"), type);
    if (order == 0) return is_one_of(operation, {"eq", "lte", "gte"});
    return operation == "ne" || operation.starts_with(order < 0 ? "lt" : "gt");
}

std::optional<bool> part_holds(const Cib& cib, pugi::xml_node part, const ClusterNode& node,
                               int& parts_left) {
    const std::string kind = part.name();
    if (--parts_left < 0 || !unknown_keys(part).empty()) return std::nullopt;
    if (kind == "expression") return expression_holds(cib, attributes_of(part), node);
    if (kind != "rule") return std::nullopt;
    const bool needs_all = !is_one_of(part.attribute("boolean-op").value(), {"or"});
    bool result = needs_all;
    for (const pugi::xml_node child : part.children()) {
        const std::optional<bool> holds = part_holds(cib, cib.resolved(child), node, parts_left);
        if (!holds) return std::nullopt;
        result = needs_all ? result && *holds : result || *holds;
    }
    return result;
}

}  // namespace

std::optional<bool> rule_holds(const Cib& cib, pugi::xml_node rule, const ClusterNode& node) {
    int parts_left = rule_parts_max;
    return part_holds(cib, rule, node, parts_left);
}

}  // namespace inquest::cli::importing::pacemaker

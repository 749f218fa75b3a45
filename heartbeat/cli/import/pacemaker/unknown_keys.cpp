// Source: Pacemaker's schemas for constraints, rules and fencing levels.
#include "heartbeat/cli/import/pacemaker/unknown_keys.hpp"

#include "heartbeat/cli/import/plan/ha_files.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <span>
#include <string_view>

namespace inquest::cli::importing::pacemaker {
namespace {

struct KnownWords {
    std::string_view subject;
    std::string_view words;
};

constexpr KnownWords keys_of_elements[] = {
    {"rsc_location", "rsc rsc-pattern role node score resource-discovery"},
    {"rsc_colocation", "rsc with-rsc rsc-role with-rsc-role score node-attribute influence"},
    {"rsc_order", "first then first-action then-action kind score symmetrical require-all"},
    {"resource_set", "sequential require-all action role score kind ordering"},
    {"rule", "score score-attribute role boolean-op"},
    {"expression", "attribute operation value value-source type"},
    {"fencing-level", "index devices target target-pattern target-attribute target-value"},
};

constexpr std::string_view running_roles = "started master slave promoted unpromoted";
constexpr KnownWords values_of_keys[] = {
    {"role", running_roles},
    {"rsc-role", running_roles},
    {"with-rsc-role", running_roles},
    {"kind", "mandatory optional serialize"},
    {"ordering", "group"},
    {"resource-discovery", "always never exclusive"},
    {"boolean-op", "and or"},
    {"operation", "lt gt lte gte eq ne defined not_defined"},
    {"type", "string integer number"},
};

/// True also if the table has no row for the subject.
bool allows(std::span<const KnownWords> table, std::string_view subject, const std::string& word) {
    const auto row = std::ranges::find(table, subject, &KnownWords::subject);
    return row == table.end() || std::ranges::count(split_list(row->words, " "), word) > 0;
}

bool is_known_value(const std::string& key, const std::string& value) {
    if (is_one_of(key, {"sequential", "symmetrical", "require-all"}))
        return parse_boolean(value).has_value();
    return allows(values_of_keys, key, lower_case(value));
}

}  // namespace

Words unknown_keys(pugi::xml_node element) {
    Words keys;
    for (const auto& [key, value] : attributes_of(element).values) {
        if (!allows(keys_of_elements, element.name(), key) || !is_known_value(key, value))
            keys.push_back(key);
    }
    return keys;
}

bool is_understood(const Cib& cib, pugi::xml_node element, Notes& notes) {
    Words keys = unknown_keys(element);
    const bool has_rules = is_one_of(element.name(), {"rsc_location"});
    for (const pugi::xml_node child : element.children()) {
        const std::string name = child.name();
        if (name == "resource_set") {
            for (const std::string& key : unknown_keys(cib.resolved(child))) keys.push_back(key);
        } else if (!name.empty() && (name != "rule" || !has_rules)) {
            keys.push_back(name);
        }
    }
    if (keys.empty()) return true;
    notes.task(id_of(element), "It is left out, because the import does not understand its " +
                                   listing(keys) + ". Check that the cluster may run without it.");
    return false;
}

}  // namespace inquest::cli::importing::pacemaker

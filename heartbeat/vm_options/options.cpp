#include "heartbeat/vm_options/options.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::vm_options {

std::string Option::flag() const {
    std::string text = std::string("--") + name;
    std::ranges::replace(text, '_', '-');
    return text;
}

bool Option::is_unset_by(const std::string& text) const {
    return text == default_value || std::ranges::count(synonyms, text) > 0;
}

Normalized Option::normalize(const std::string& item) const {
    if (check != nullptr) return check(item);
    if (std::ranges::count(choices, item) > 0) return item;
    return tl::unexpected(
        config::suggestion(item, std::vector<std::string_view>(choices.begin(), choices.end())));
}

Values Option::canonical(Values values) const {
    if (type == Type::set) std::ranges::sort(values);
    Values kept;
    for (std::string& value : values) {
        const bool is_default = value.empty() || (!is_array() && value == default_value);
        if (!is_default && std::ranges::count(kept, value) == 0) kept.push_back(std::move(value));
    }
    return kept;
}

Values Option::items_in(const std::string& text) const {
    if (is_unset_by(text)) return {};
    // An empty variable of a script must not clear a list unless the row says so.
    if (!is_array() || text.empty()) return {text};
    Values items;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t end = std::min(text.find(',', at), text.size());
        const std::size_t first = std::min(text.find_first_not_of(' ', at), end);
        if (first < end)
            items.push_back(text.substr(first, text.find_last_not_of(' ', end - 1) + 1 - first));
        at = end + 1;
    }
    return items;
}

tl::expected<Values, Objection> Option::parse(const std::string& text) const {
    Values values;
    for (const std::string& item : items_in(text)) {
        const Normalized normal = normalize(item);
        if (!normal)
            return tl::unexpected(Objection{
                name, fmt::format("\"{}\" is not accepted", item.substr(0, 60)), normal.error()});
        values.push_back(*normal);
    }
    values = canonical(std::move(values));
    if (values.size() <= items_max) return values;
    return tl::unexpected(
        Objection{name, fmt::format("takes at most {} values", items_max), "give fewer"});
}

std::string Option::text_for(const Values& values) const {
    if (values.empty()) return is_unset_by("") ? "" : default_value;
    const std::string text = join(values, ",");
    // The comma marks a node or a VM whose name is a word such as `all`.
    return is_array() && is_unset_by(text) ? text + "," : text;
}

const Option* find_option(std::string_view name) {
    for (const Option& option : all_options()) {
        if (name == option.name) return &option;
    }
    return nullptr;
}

const Option& option_named(std::string_view name) {
    const Option* option = find_option(name);
    INQUEST_ASSERT(option != nullptr);
    return *option;
}

const Values& values_in(const Chosen& chosen, const std::string& name) {
    static const Values none;
    const auto found = chosen.find(name);
    return found == chosen.end() ? none : found->second;
}

Chosen chosen_in(const ClusterState& state, const VmSettings& settings) {
    Chosen chosen;
    for (const Option& option : all_options()) {
        Values values = option.canonical(option.storage->get(option, state, settings));
        if (!values.empty()) chosen[option.name] = std::move(values);
    }
    return chosen;
}

Texts texts_of(const ClusterState& state, const GuardedVm& vm) {
    Texts texts;
    for (const auto& [name, values] : chosen_in(state, vm.settings))
        texts[name] = option_named(name).text_for(values);
    return texts;
}

}  // namespace inquest::vm_options

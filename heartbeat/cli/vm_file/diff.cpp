#include "heartbeat/cli/vm_file/diff.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <map>
#include <set>

namespace inquest::cli::vm_file {
namespace {

std::string table_diff(const Vm& before, const Vm& after) {
    std::string text = before.options.empty()  ? "+" + header_line(after)
                       : after.options.empty() ? "-" + header_line(before)
                                               : " " + header_line(before);
    for (const Key& key : all_keys()) {
        const std::string removed = option_line(before, key), added = option_line(after, key);
        if (removed == added) continue;
        if (!removed.empty()) text += "-" + removed;
        if (!added.empty()) text += "+" + added;
    }
    return text + "\n";
}

Json value_json(const Vm& vm, const Key& key) {
    if (vm.list(key.name).empty()) return nullptr;
    if (key.is_array()) return vm.list(key.name);
    if (key.type == Key::Type::number) return std::stoi(vm.get(key.name));
    return vm.get(key.name);
}

Json step_json(const Step& step) {
    Json options = Json::object();
    for (const Key& key : all_keys()) {
        const Json from = value_json(step.before, key), to = value_json(step.after, key);
        if (from != to) options[key.name] = {{"from", from}, {"to", to}};
    }
    return {{"vm", step.after.name}, {"action", word(step.action)}, {"options", options}};
}

}  // namespace

std::string diff_text(const Plan& plan) {
    std::map<std::string, Step> merged;
    for (const Step& step : plan.steps)
        merged.try_emplace(step.after.name, step).first->second.after = step.after;
    std::string text;
    for (const auto& [name, step] : merged) text += table_diff(step.before, step.after);
    return text;
}

std::string summary_text(const Plan& plan, bool is_check) {
    constexpr std::array done{"guarded", "changed", "unguarded", "started", "stopped"};
    std::map<Action, std::set<std::string>> vms;
    for (const Step& step : plan.steps) vms[step.action].insert(step.after.name);
    Values counts;
    for (const auto& [action, names] : vms)
        counts.push_back(is_check ? fmt::format("{} to {}", names.size(), word(action))
                                  : fmt::format("{} {}", names.size(),
                                                done.at(static_cast<std::size_t>(action))));
    std::string text;
    for (const Pending& pending : plan.pending) text += "pending: " + pending.why + "\n";
    if (!plan.pending.empty()) counts.push_back(fmt::format("{} pending", plan.pending.size()));
    text += counts.empty() ? "The VMs match the file." : "VMs: " + join(counts, ", ") + ".";
    return text + (is_check || plan.steps.empty() ? " Nothing was changed.\n" : "\n");
}

Json plan_json(const Plan& plan) {
    Json changes = Json::array(), pending = Json::array();
    for (const Step& step : plan.steps) changes.push_back(step_json(step));
    for (const Pending& one : plan.pending)
        pending.push_back({{"vm", one.vm},
                           {"node", one.node.empty() ? Json() : Json(one.node)},
                           {"why", one.why}});
    return {{"changed", !plan.steps.empty()},
            {"changes", changes},
            {"pending", pending},
            {"unlisted", plan.unlisted},
            {"diff", diff_text(plan)}};
}

}  // namespace inquest::cli::vm_file

#include "heartbeat/cli/setup/plan/earlier_answers.hpp"

#include "heartbeat/cli/setup/plan/plan_firewall.hpp"
#include "heartbeat/cli/setup/steps/answers.hpp"

#include <nlohmann/json.hpp>

namespace inquest::cli::setup {

std::string answers_to_keep(const Plan& plan) {
    nlohmann::json kept = plan.choices;
    kept["notify.mail"] = "none";
    for (const auto& [key, answer] : plan.messages) {
        if (!is_secret(key)) kept[key] = answer;
    }
    if (plan.answers.contains("boot_grace")) kept["boot_grace"] = plan.answers.at("boot_grace");
    for (const PlannedNode& node : plan.nodes) {
        if (!node.bmc.empty()) kept["bmc.address." + node.name()] = node.bmc.at("bmc.address");
        if (node.bmc.contains("bmc.user")) kept["bmc.user"] = node.bmc.at("bmc.user");
    }
    if (!firewalls(plan).empty() && !plan.opens_firewall && !has_all_rules(plan))
        kept["firewall"] = "no";
    return kept.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void recall_answers(Plan& plan, const std::string& kept) {
    const auto answers = nlohmann::json::parse(kept, nullptr, false);
    if (!answers.is_object()) return;
    for (const auto& [key, answer] : answers.items()) {
        if (answer.is_string()) plan.earlier[key] = answer.get<std::string>();
        if (!answer.is_boolean() || !plan.is_first_setup()) continue;
        // A yes to arming has accepted the gaps of that plan only.
        if (key != "arm" || !answer.get<bool>()) plan.choices[key] = answer.get<bool>();
    }
}

}  // namespace inquest::cli::setup

#include "heartbeat/cli/setup/secret_questions.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/plan/plan_answers.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

std::string password_prompt(const FenceDevice& device) {
    return "Password of " + (device.secrets == common_secrets ? "the other BMCs" : device.name);
}

}  // namespace

void PasswordQuestions::ask_for(const FenceDevice& device) {
    if (std::filesystem::exists(secrets_file(session_, device)) ||
        !asked_.insert(device.secrets).second)
        return;
    if (asked_.size() == 1) tell("To fence the other nodes, this one needs their BMCs' passwords.");
    const PlannedNode& own = plan_.nodes.front();
    const std::string same = "as for " + own.name();
    const bool is_likely_same = own.gets_bmc() && device.secrets == common_secrets;
    std::string password =
        ask_user({password_key(device), password_prompt(device), is_likely_same ? same : "later"});
    if (password == "later") return;
    if (is_likely_same && password == same) password = own.bmc.at("bmc.password");
    write_password(session_, device.secrets, password);
}

void PasswordQuestions::ask_before_join() {
    const std::set<std::string> lacking = lacking_fence_secrets(plan_, plan_.nodes.front());
    const std::string own = "bmc-" + plan_.nodes.front().name();
    for (const FenceDevice& device : plan_.state.devices) {
        if (is_bmc(device) && has_agent(device.agent) && device.name != own &&
            lacking.contains(device.secrets) && (device.run_by.empty() || !plan_.is_for_witness()))
            ask_for(device);
    }
}

void PasswordQuestions::ask_and_test() {
    const PlannedNode& own = plan_.nodes.front();
    for (const FenceDevice& device : bmcs_without_password(session_, session_.state().devices)) {
        if (own.bmc.empty() || device.secrets != "bmc-" + own.name()) ask_for(device);
    }
    if (plan_.is_for_witness()) return;
    for (Keys typed;;) {
        const std::vector<FenceDevice> failed =
            test_other_bmcs(session_.with(std::exchange(typed, {})));
        for (const FenceDevice& device : failed) {
            const std::string key = password_key(device);
            if (!typed.contains(key)) typed[key] = ask_user({key, password_prompt(device), "keep"});
        }
        std::erase_if(typed, [](const auto& one) { return one.second == "keep"; });
        if (typed.empty()) return;
    }
}

void PasswordQuestions::ask_for_invited() {
    const ClusterState state = session_.state();
    const auto is_common = [](const FenceDevice& one) { return one.secrets == common_secrets; };
    if (std::ranges::none_of(state.devices, is_bmc) ||
        std::ranges::any_of(state.devices, is_common))
        return;
    for (const AgreedMember& member : state.members) {
        if (member.role != Role::witness && member.join_state == AgreedMember::JoinState::invited)
            ask_for({.name = bmc_name(member), .secrets = bmc_name(member)});
    }
}

bool PasswordQuestions::has_common_password() const {
    constexpr std::size_t file_bytes_max = 4096;
    const PlannedNode& own = plan_.nodes.front();
    const auto stored = files::read_start(
        secrets_file(session_, {.name = "", .secrets = common_secrets}), file_bytes_max);
    const std::vector<FenceDevice> devices = session_.state().devices;
    const bool is_used_by_others = std::ranges::any_of(devices, [&](const FenceDevice& one) {
        return one.secrets == common_secrets && one.name != "bmc-" + own.name();
    });
    if (is_used_by_others) return stored == "password=" + own.bmc.at("bmc.password") + "\n";
    return plan_.shares_password ||
           std::ranges::count(devices, common_secrets, &FenceDevice::secrets) > 0;
}

Keys ask_notify_secrets(const Session& session, const Plan& plan) {
    Keys answers;
    if (session.state().notify_targets.empty()) return answers;
    for (const auto& [name, target] : must(notify_targets(session.command))) {
        const Question question = secret_question(name, target);
        if (!secret_kind(target).empty() && !plan.messages.contains(question.key) &&
            !read_secret(session.command.etc, name, target))
            answers[question.key] = ask_user(question);
    }
    return answers;
}

}  // namespace inquest::cli::setup

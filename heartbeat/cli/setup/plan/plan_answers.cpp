#include "heartbeat/cli/setup/plan/plan_answers.hpp"

#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

const char* yes_or_no(bool is_yes) { return is_yes ? "yes" : "no"; }

Keys firewall_answers(const Plan& plan) {
    if (plan.opens_firewall) return {{"firewall", "yes"}};
    return {{"firewall", "no"}, {"plan.keeps_firewall", "yes"}};
}

Keys founding_answers(const Plan& plan, const PlannedNode& node) {
    Names paths;
    for (const PlannedPath& path : plan.paths) {
        if (path.is_used)
            paths.push_back(path.name + (path.kind == PathKind::rdma ? "=rdma:" : "=") +
                            node.addresses.at(path.name) + "@" + path.fate);
    }
    return {{"cluster", plan.cluster}, {"node", node.name()}, {"paths", join(paths, " ")}};
}

void add_watchdog_answers(const Plan& plan, const PlannedNode& node, Keys& answers) {
    const Watchdog& before = node.facts.watchdog;
    const bool changes = node.watchdog.name != before.name || node.watchdog.counts != before.counts;
    answers["watchdog"] = node.watchdog.name;
    if (changes && before.name != "none") answers["replace_watchdog"] = "yes";
    // A yes also adds the level `self`, which an administrator may have left out.
    answers["trust_watchdog"] = answers["forbid_sleep"] =
        yes_or_no(watchdog_counts(plan, node) && (changes || !before.counts));
    if (node.watchdog.needs_trust && watchdog_counts(plan, node))
        answers["plan.self_level"] = "yes";
}

/// One node may not see what another has on a network, so the plan names the paths.
void add_detour_answers(const Plan& plan, Keys& answers) {
    const StandIns found = planned_stand_ins(plan);
    if (answers.contains("detours")) answers["plan.detours"] = list_answer(found.plain);
    if (answers.contains("detour_storage"))
        answers["plan.detour_storage"] = list_answer(found.exposing);
}

}  // namespace

Keys answers_of(const Plan& plan, const PlannedNode& node) {
    Keys answers = node.entry == PlannedNode::Entry::founds ? founding_answers(plan, node) : Keys{};
    for (const Option& option : options_of(plan)) {
        if (option.is_on != option.was_on && std::ranges::count(option.left_out, node.name()) == 0)
            answers[option.key] = option.key == "timing" ? "slow" : yes_or_no(option.is_on);
    }
    for (const auto& [path, device] : node.disks) answers["disk." + path] = device;
    answers.insert(plan.answers.begin(), plan.answers.end());
    add_watchdog_answers(plan, node, answers);
    add_detour_answers(plan, answers);
    answers.merge(firewall_answers(plan));
    // An administrator may disarm the cluster while the plan is on the screen.
    answers["arm"] = yes_or_no(plan.state.armed == Armed::no && ends_armed(plan));
    if (plan.choices.contains("arm"))
        answers["plan.despite_gaps"] = "yes";
    else if (plan.is_for_one_node)
        answers["plan.only_without_gaps"] = "yes";
    return answers;
}

Keys witness_answers(const Plan& plan) {
    Keys answers = firewall_answers(plan);
    answers["announce_panics"] = yes_or_no(is_on(plan, "announce_panics"));
    return answers;
}

std::string answers_text(const Keys& answers) {
    std::string toml;
    // A JSON string is a TOML string too.
    for (const auto& [key, answer] : answers) toml += key + " = " + line(answer) + "\n";
    return toml;
}

Names invitation_of(const Plan& plan, const PlannedNode& node) {
    Names words{"invite", node.name()};
    if (node.role == Role::witness) words.insert(words.end(), {"--role", "witness"});
    for (const PlannedPath& path : plan.paths) {
        if (path.is_used && node.addresses.contains(path.name))
            words.insert(words.end(),
                         {"--address", path.name + "=" + node.addresses.at(path.name)});
    }
    return words;
}

std::set<std::string> lacking_fence_secrets(const Plan& plan, const PlannedNode& node) {
    const bool has_witness =
        std::ranges::count(plan.state.members, Role::witness, &AgreedMember::role) > 0;
    std::set<std::string> files;
    for (const FenceDevice& device : plan.state.devices) {
        // Ceph's key can block any node, and a new witness need not reach Ceph.
        if (node.is_new() && node.role == Role::witness && device.agent == config::ceph_agent)
            continue;
        // Beside a witness the wizard's devices list their runners, and a new node adds itself.
        const bool is_lacking =
            node.is_new()
                ? device.run_by.empty() || (has_witness && device.name.starts_with("bmc-"))
                : may_run_device(device, MemberId(node.facts.id)) &&
                      !node.facts.fence_secrets.contains(device.secrets);
        if (is_lacking && !device.secrets.empty()) files.insert(device.secrets);
    }
    return files;
}

}  // namespace inquest::cli::setup

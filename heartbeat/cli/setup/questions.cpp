#include "heartbeat/cli/setup/questions.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/setup/bmc_questions.hpp"
#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/path_questions.hpp"
#include "heartbeat/cli/setup/plan/plan_firewall.hpp"
#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/plan/plan_text.hpp"
#include "heartbeat/cli/setup/steps/host_firewall.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/notify/target.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace inquest::cli::setup {
namespace {

Names ask_some_of(const std::string& prompt, const Names& all, const Names& proposal) {
    const auto check = [&](const std::string& typed) -> Objection {
        for (const std::string& item : items_of(typed)) {
            if (auto fault = one_of(all)(item)) return fault;
        }
        return std::nullopt;
    };
    return items_of(ask_user({"plan.some", prompt, list_answer(proposal), check}));
}

std::vector<PlannedNode*> ask_nodes(Plan& plan, const std::string& prompt) {
    Names all;
    for (const PlannedNode& node : plan.nodes) all.push_back(node.name());
    std::vector<PlannedNode*> chosen;
    for (const std::string& name : ask_some_of(prompt, all, {}))
        chosen.push_back(&*std::ranges::find(plan.nodes, name, &PlannedNode::name));
    return chosen;
}

void change_watchdog(PlannedNode& node) {
    std::map<std::string, Watchdog> choices{{node.facts.watchdog.name, node.facts.watchdog}};
    for (const Watchdog& one : node.facts.watchdogs) choices.emplace(one.name, one);
    Names names;
    for (const auto& [name, one] : choices) names.push_back(name);
    tell("Choices: " + join(names, ", "));
    node.watchdog = choices.at(
        ask_user({"watchdog", "Watchdog of " + node.name(), node.watchdog.name, one_of(names)}));
    if (node.watchdog.name != "watchdog-mux" || !node.watchdog.counts) return;
    tell("Without trust, only a fence device or `inquest confirm-off` frees this node's VMs.");
    node.watchdog.counts = user_agrees("Keep trusting the mux?", /*is_proposed=*/true);
}

void ask_mail(Plan& plan, const Keys& before) {
    const bool has_mailer = std::ranges::all_of(
        plan.nodes, [](const PlannedNode& node) { return node.facts.has_mailer; });
    const auto check = [](const std::string& typed) {
        notify::Target target;
        target.mail = items_of(typed);
        return typed == "none" ? std::nullopt : notify::check(target);
    };
    const std::string to =
        ask_user({"notify.mail", "Mail addresses for messages about failures, or none",
                  value_in(before, "notify.mail", has_mailer ? "root" : "none"), check});
    if (to == "none") return;
    plan.messages["notify.mail"] = to;
    const auto ask_for = [&](const char* key, const char* prompt, const char* proposal) {
        return plan.messages[key] = ask_user({key, prompt, value_in(before, key, proposal)});
    };
    if (ask_for("notify.smtp", "SMTP server (HOST, HOST:PORT, or sendmail)",
                has_mailer ? "sendmail" : "") == "sendmail")
        return;
    if (ask_for("notify.user", "SMTP user, or none", "none") != "none")
        plan.messages["notify.secret.mail"] = ask_user({"notify.secret.mail", "SMTP password"});
}

bool has_firewall(const Plan& plan) {
    return !firewalls(plan).empty() || !nftables_nodes(plan).empty();
}

void ask_firewall(Plan& plan) {
    const Names found = firewalls(plan);
    if (const Names by_hand = nftables_nodes(plan); !by_hand.empty()) {
        tell("nftables filters the ports of " + listing(by_hand) + ". " + nftables_advice);
        for (const std::string& rule : nftables_rules(plan)) print("  " + rule + "\n");
        if (found.empty()) return;
    }
    if (found.empty()) return tell("No node has a firewall that setup can open.");
    if (has_all_rules(plan)) return tell("The firewall (" + listing(found) + ") has the rules.");
    tell("The firewall (" + listing(found) + ") is on, and may drop heartbeats.");
    plan.opens_firewall =
        user_agrees("Add rules for Inquest's ports?", !plan.earlier.contains("firewall"));
}

void ask_option(Plan& plan, const Option& option) {
    tell(option.explanation);
    std::string prompt =
        option.label +
        (option.left_out.empty() ? "?" : " on " + listing(option.left_out) + " too?");
    prompt.front() = static_cast<char>(std::toupper(prompt.front()));
    plan.choices[option.key] = user_agrees(prompt, option.is_on && option.left_out.empty());
    if (!plan.choices[option.key] && !option.left_out.empty()) plan.choices.erase(option.key);
}

/// It is off by default, and yet the only thing that saves a Ceph on one switch.
void ask_storage_detour(Plan& plan) {
    const auto knows_ceph = [](const PlannedNode& node) {
        return !node.facts.ceph_addresses.empty();
    };
    if (std::ranges::none_of(plan.nodes, knows_ceph)) return;
    for (const Option& option : options_of(plan)) {
        if (option.key == "detour_storage" && !option.was_on && !plan.choices.contains(option.key))
            ask_option(plan, option);
    }
}

void ask_panic_delay(Plan& plan) {
    const auto has_kdump = [](const PlannedNode& node) { return node.facts.has_kdump; };
    if (plan.is_for_witness() || !is_on(plan, "announce_panics") ||
        std::ranges::none_of(plan.nodes, has_kdump))
        return;
    tell(
        "A delay lets kdump finish before a node is switched off. Its VMs stay down until it has "
        "rebooted or the delay has ended.");
    plan.answers["panic_delay"] =
        ask_user({"panic_delay", "Delay, such as 5m", value_in(plan.answers, "panic_delay", "0s")});
}

void ask_boot_time(Plan& plan) {
    tell(
        "After a power cut, the first hosts wait this long for the others. Then they fence a host "
        "that is still missing, and start its VMs. They switch it off for that, unless Ceph or a "
        "SAN can block it from all disks of those VMs.");
    plan.answers["boot_grace"] =
        ask_user({"boot_grace", "How long may a host take to boot, such as 3m",
                  value_in(plan.earlier, "boot_grace", text(timing_of(plan).boot_grace))});
    plan.earlier.erase("boot_grace");
}

/// Without Ceph's cut, a host that boots late loses its power.
bool may_switch_off_late_host(const Plan& plan) {
    return !is_on(plan, "ceph") && std::ranges::any_of(plan.nodes, [&](const PlannedNode& node) {
        return will_have_power_device(plan, node);
    });
}

void change_options(Plan& plan, Topic topic) {
    for (const Option& option : options_of(plan)) {
        if (option.topic != topic || option.is_fixed) continue;
        ask_option(plan, option);
        if (needs_port(option.key) && !option.is_on && is_on(plan, option.key) &&
            !plan.opens_firewall && has_firewall(plan))
            ask_firewall(plan);
    }
}

void change_nodes(Plan& plan) {
    if (!plan.state.founded())
        plan.cluster = ask_user({"cluster", "Name of the cluster", plan.cluster});
    if (plan.is_for_one_node) {
        PlannedNode& own = plan.nodes.front();
        if (!plan.state.founded())
            own.facts.name = ask_user({"node", "Name of this node", own.name()});
        return ask_nodes_to_invite(plan);
    }
    tell(
        "To add or replace a node, run `inquest setup` once the machine is up. `inquest remove` "
        "removes a member.");
    Names optional;
    for (const PlannedNode& node : plan.nodes) {
        if (node.entry == PlannedNode::Entry::joins && plan.member(node) == nullptr)
            optional.push_back(node.name());
    }
    if (optional.empty()) return;
    for (const std::string& name : ask_some_of("New nodes to leave out", optional, {}))
        std::erase_if(plan.nodes, [&](const PlannedNode& node) { return node.name() == name; });
}

void change_topic(Plan& plan, Topic topic, const ReachWitness& reach) {
    if (plan.is_for_witness() && topic != Topic::firewall) {
        if (topic == Topic::fencing) return change_options(plan, topic);
        return tell("Change that by `inquest setup` on a node that runs VMs.");
    }
    switch (topic) {
        case Topic::nodes: return change_nodes(plan);
        case Topic::paths: return change_paths(plan);
        case Topic::fencing:
            for (PlannedNode* node : ask_nodes(plan, "Nodes whose BMC or its password changes"))
                change_bmc(plan, *node);
            change_options(plan, topic);
            return ask_panic_delay(plan);
        case Topic::watchdogs:
            for (PlannedNode* node : ask_nodes(plan, "Nodes whose watchdog changes"))
                change_watchdog(*node);
            return change_options(plan, topic);
        case Topic::recovery:
        case Topic::guests: return change_options(plan, topic);
        case Topic::timing:
            tell(
                "A node that is cut off from the others stops its VMs when its lease ends. A "
                "failover by the watchdog waits that long. `inquest config push` sets any other "
                "timing.");
            if (plan.is_first_setup())
                change_options(plan, topic);
            else
                tell("The cluster has been armed, so setup no longer changes its lease.");
            return ask_boot_time(plan);
        case Topic::witness: return ask_witness(plan, reach);
        case Topic::messages: return change_messages(plan);
        case Topic::firewall: return ask_firewall(plan);
        case Topic::arming:
            if (plan.state.armed == Armed::yes)
                return tell("`inquest disarm` disarms the cluster.");
            plan.choices["arm"] = user_agrees("Arm the cluster at the end?", ends_armed(plan));
    }
}

}  // namespace

void complete_plan(Plan& plan, const ReachWitness& reach) {
    // The run that has made a token has asked the questions that concern the whole cluster.
    const bool leads = plan.token.empty() && !plan.is_for_witness();
    complete_paths(plan);
    if (leads && plan.is_for_one_node) ask_nodes_to_invite(plan);
    if (leads && lacks_witness(plan)) ask_witness(plan, reach);
    ask_missing_bmcs(plan);
    if (leads && plan.is_first_setup()) ask_storage_detour(plan);
    if (leads && plan.is_first_setup() && may_switch_off_late_host(plan)) ask_boot_time(plan);
    if (!leads) plan.messages.clear();
    if (leads && plan.is_first_setup() && plan.messages.empty() &&
        plan.state.notify_targets.empty())
        ask_mail(plan, plan.earlier);
    if (!plan.has_new_nodes() && !plan.is_first_setup()) return;
    if (members_have_rules(plan) && nftables_nodes(plan).empty())
        plan.opens_firewall = !has_all_rules(plan);
    else if (has_firewall(plan))
        ask_firewall(plan);
}

bool agree_on_plan(Plan& plan, const ReachWitness& reach) {
    std::map<std::string, Topic> lines;
    for (int number = 1; number <= static_cast<int>(Topic::witness); ++number)
        lines[std::to_string(number)] = static_cast<Topic>(number);
    const auto check = [&](const std::string& typed) -> Objection {
        const std::string word = lower_case(typed), fault = fault_of(plan);
        if (word == "y" || word == "yes")
            return fault.empty() ? std::nullopt : Objection(Error{fault});
        if (word == "n" || word == "no" || lines.contains(word)) return std::nullopt;
        return Error{"answer yes, no, or the number of a line"};
    };
    const bool may_split = !plan.state.founded() && !plan.unreached.empty();
    for (;;) {
        print("\n" + plan_text(plan));
        if (may_split)
            tell("If a node that was not reached has a cluster, this would make a second one.");
        const std::string answer = lower_case(
            ask_user({"plan.apply", "Apply this plan? (yes, no, or the number of a line to change)",
                      may_split ? "no" : "yes", check}));
        if (!lines.contains(answer)) return means_yes(answer);
        change_topic(plan, lines.at(answer), reach);
    }
}

void replace_failed_watchdog(Plan& plan, PlannedNode& node, const std::string& instead) {
    const std::vector<Option> agreed = options_of(plan);
    std::vector<Watchdog>& others = node.facts.watchdogs;
    std::erase_if(others, [&](const Watchdog& one) { return one.name == node.watchdog.name; });
    node.watchdog = node.facts.watchdog;
    const bool has_none = node.watchdog.name == "none";
    const auto same = std::ranges::find(others, instead, &Watchdog::name);
    if (has_none && same != others.end()) {
        node.watchdog = *same;
        tell(node.name() + " gets " + instead + " too.");
    } else {
        if (has_none && !others.empty()) node.watchdog = others.front();
        change_watchdog(node);
    }
    // The accepted plan may not have named the risk of this watchdog.
    for (const Option& option : options_of(plan)) {
        if (std::ranges::count(agreed, option.key, &Option::key) == 0) ask_option(plan, option);
    }
}

void change_messages(Plan& plan) {
    const Keys before = std::exchange(plan.messages, {});
    tell("`inquest notify` also sets up ntfy, Slack, Teams and Gotify, and removes a target.");
    if (plan.nodes.front().facts.can_notify_proxmox &&
        user_agrees("Send the messages through Proxmox VE?", !before.contains("notify.mail"))) {
        plan.messages["notify_proxmox"] = "yes";
        return;
    }
    ask_mail(plan, before);
    if (plan.messages.contains("notify.user"))
        plan.messages["notify.from"] = ask_user(
            {"notify.from", "Sender's address", value_in(before, "notify.from", "default")});
}

void confirm_replacements(const Plan& plan) {
    for (const PlannedNode& node : plan.nodes) {
        if (node.entry != PlannedNode::Entry::replaces) continue;
        tell(
            fmt::format("The cluster will assume that the old {} is off for good, or was "
                        "reinstalled. If it still runs, its VMs may run twice and corrupt their "
                        "disks. Check its power LEDs and cables.",
                        node.name()));
        if (ask_user({"plan.off",
                      "Type " + node.name() + " if you have seen that the old one runs no more",
                      "no"}) != node.name())
            stop("nothing has changed",
                 "switch the old " + node.name() + " off, and run `inquest setup` again");
    }
}

}  // namespace inquest::cli::setup

#include "heartbeat/cli/setup/questions.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/setup/asking.hpp"
#include "heartbeat/cli/setup/bmc_questions.hpp"
#include "heartbeat/cli/setup/plan/plan_firewall.hpp"
#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/plan/plan_text.hpp"
#include "heartbeat/cli/setup/steps/host_firewall.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/notify/target.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace inquest::cli::setup {
namespace {

Names ask_some_of(const Dialogue& dialogue, const std::string& prompt, const Names& all,
                  const Names& proposal) {
    const auto check = [&](const std::string& typed) -> Objection {
        for (const std::string& item : items_of(typed)) {
            if (std::ranges::count(all, item) == 0) return Error{"choose from " + join(all, ", ")};
        }
        return std::nullopt;
    };
    return items_of(dialogue.ask(
        {"plan.some", prompt, proposal.empty() ? "none" : join(proposal, " "), check}));
}

std::vector<PlannedNode*> ask_nodes(const Dialogue& dialogue, Plan& plan,
                                    const std::string& prompt) {
    Names all;
    for (const PlannedNode& node : plan.nodes) all.push_back(node.name());
    std::vector<PlannedNode*> chosen;
    for (const std::string& name : ask_some_of(dialogue, prompt, all, {}))
        chosen.push_back(&*std::ranges::find(plan.nodes, name, &PlannedNode::name));
    return chosen;
}

void change_watchdog(const Dialogue& dialogue, PlannedNode& node) {
    std::map<std::string, Watchdog> choices{{node.facts.watchdog.name, node.facts.watchdog}};
    for (const Watchdog& one : node.facts.watchdogs) choices.emplace(one.name, one);
    Names names;
    for (const auto& [name, one] : choices) names.push_back(name);
    tell("Choices: " + join(names, ", "));
    const auto check = [&](const std::string& typed) {
        return choices.contains(typed) ? std::nullopt
                                       : Objection(Error{"choose from " + join(names, ", ")});
    };
    node.watchdog = choices.at(
        dialogue.ask({"watchdog", "Watchdog of " + node.name(), node.watchdog.name, check}));
    if (node.watchdog.name != "watchdog-mux" || !node.watchdog.counts) return;
    tell("Without trust, only a fence device or `inquest confirm-off` frees this node's VMs.");
    node.watchdog.counts = says_yes(dialogue, "Keep trusting the mux?", /*is_proposed=*/true);
}

void ask_shared_disk(const Dialogue& dialogue, const Plan& plan, PlannedNode& node,
                     const std::string& path) {
    const auto check = [&](const std::string& typed) {
        return typed == "none" ? std::nullopt : config_error_of("disk." + path, typed);
    };
    const std::string device = dialogue.ask(
        {"plan.disk", fmt::format("Shared disk of {} on {} (or none)", path, node.name()),
         value_in(node.disks, path, ""), check});
    node.addresses.erase(path);
    node.disks.erase(path);
    if (device == "none") return;
    node.addresses.emplace(path, free_slot(plan, path));
    node.disks[path] = device;
}

Objection absent_address(const PlannedNode& node, const std::string& typed) {
    const auto address = config::parse_address(typed);
    if (!address || !config::is_ip(*address)) return std::nullopt;
    Names own;
    for (const Network& network : node.facts.networks) {
        if (network.address == address->text) return std::nullopt;
        if (!network.address.starts_with("dev:")) own.push_back(network.address);
    }
    return Error{node.name() + (own.empty() ? " has no network" : " has only " + listing(own))};
}

void ask_addresses(const Dialogue& dialogue, Plan& plan, const PlannedPath& path) {
    for (PlannedNode& node : plan.nodes) {
        if (!node.is_new()) continue;
        if (path.kind == PathKind::disk) {
            ask_shared_disk(dialogue, plan, node, path.name);
            continue;
        }
        const auto check = [&](const std::string& typed) { return absent_address(node, typed); };
        const std::string address =
            dialogue.ask({"address." + node.name() + "." + path.name,
                          "Address of " + node.name() + " on " + path.name,
                          value_in(node.addresses, path.name, "none"), check});
        node.addresses.erase(path.name);
        if (address != "none") node.addresses[path.name] = address;
    }
}

void choose_paths(const Dialogue& dialogue, Plan& plan) {
    Names all, used;
    for (const Network& network : plan.nodes.front().facts.networks)
        tell(network.name + " is " + network.address + " on " + network.device + ".");
    for (const PlannedPath& path : plan.paths) {
        all.push_back(path.name);
        if (path.is_used) used.push_back(path.name);
    }
    used = ask_some_of(dialogue, "Paths to use", all, used);
    tell("Paths through the same switch fail together: give their switches the same name.");
    for (PlannedPath& path : plan.paths) {
        path.is_used = std::ranges::count(used, path.name) > 0;
        if (path.is_used)
            path.fate = dialogue.ask({"fate." + path.name, "Switch of " + path.name, path.fate});
    }
}

void change_paths(const Dialogue& dialogue, Plan& plan) {
    if (plan.state.founded())
        tell(
            "`inquest config push` changes the paths, and `inquest readdress` a member's address.");
    else
        choose_paths(dialogue, plan);
    if (!plan.has_new_nodes() ||
        !says_yes(dialogue, "Change the addresses of the new nodes?", !fault_of(plan).empty()))
        return;
    for (const PlannedPath& path : plan.paths) {
        if (path.is_used) ask_addresses(dialogue, plan, path);
    }
}

void ask_mail(const Dialogue& dialogue, Plan& plan, const Keys& before) {
    const bool has_mailer = std::ranges::all_of(
        plan.nodes, [](const PlannedNode& node) { return node.facts.has_mailer; });
    const auto check = [](const std::string& typed) {
        notify::Target target;
        target.mail = items_of(typed);
        return typed == "none" ? std::nullopt : notify::check(target);
    };
    const std::string to =
        dialogue.ask({"notify.mail", "Mail addresses for messages about failures, or none",
                      value_in(before, "notify.mail", has_mailer ? "root" : "none"), check});
    if (to == "none") return;
    plan.messages["notify.mail"] = to;
    const auto ask_for = [&](const char* key, const char* prompt, const char* proposal) {
        return plan.messages[key] = dialogue.ask({key, prompt, value_in(before, key, proposal)});
    };
    if (ask_for("notify.smtp", "SMTP server (HOST, HOST:PORT, or sendmail)",
                has_mailer ? "sendmail" : "") == "sendmail")
        return;
    if (ask_for("notify.user", "SMTP user, or none", "none") != "none")
        plan.messages["notify.secret.mail"] = dialogue.ask({"notify.secret.mail", "SMTP password"});
}

bool has_firewall(const Plan& plan) {
    return !firewalls(plan).empty() || !nftables_nodes(plan).empty();
}

void ask_firewall(const Dialogue& dialogue, Plan& plan) {
    const Names found = firewalls(plan);
    if (const Names by_hand = nftables_nodes(plan); !by_hand.empty()) {
        tell("nftables filters the ports of " + listing(by_hand) + ". " + nftables_advice);
        for (const std::string& rule : nftables_rules(plan)) print("  " + rule + "\n");
        if (found.empty()) return;
    }
    if (found.empty()) return tell("No node has a firewall that setup can open.");
    if (has_all_rules(plan)) return tell("The firewall (" + listing(found) + ") has the rules.");
    tell("The firewall (" + listing(found) + ") is on, and may drop heartbeats.");
    plan.opens_firewall = dialogue.confirms(
        {"firewall", "Add rules for Inquest's ports?", value_in(plan.earlier, "firewall", "yes")});
}

void ask_option(const Dialogue& dialogue, Plan& plan, const Option& option) {
    tell(option.explanation);
    std::string prompt =
        option.label +
        (option.left_out.empty() ? "?" : " on " + listing(option.left_out) + " too?");
    prompt.front() = static_cast<char>(std::toupper(prompt.front()));
    plan.choices[option.key] = says_yes(dialogue, prompt, option.is_on && option.left_out.empty());
    if (!plan.choices[option.key] && !option.left_out.empty()) plan.choices.erase(option.key);
}

void change_options(const Dialogue& dialogue, Plan& plan, Topic topic) {
    for (const Option& option : options_of(plan)) {
        if (option.topic != topic || option.is_fixed) continue;
        ask_option(dialogue, plan, option);
        if (needs_port(option.key) && !option.is_on && is_on(plan, option.key) &&
            !plan.opens_firewall && has_firewall(plan))
            ask_firewall(dialogue, plan);
    }
}

void change_nodes(const Dialogue& dialogue, Plan& plan) {
    if (!plan.state.founded())
        plan.cluster = dialogue.ask({"cluster", "Name of the cluster", plan.cluster});
    tell(
        "To add or replace a node, run `inquest setup` once the machine is up. `inquest remove` "
        "removes a member.");
    Names optional;
    for (const PlannedNode& node : plan.nodes) {
        if (node.entry == PlannedNode::Entry::joins && plan.member(node) == nullptr)
            optional.push_back(node.name());
    }
    if (optional.empty()) return;
    for (const std::string& name : ask_some_of(dialogue, "New nodes to leave out", optional, {}))
        std::erase_if(plan.nodes, [&](const PlannedNode& node) { return node.name() == name; });
}

void change_topic(const Dialogue& dialogue, Plan& plan, Topic topic) {
    switch (topic) {
        case Topic::nodes: return change_nodes(dialogue, plan);
        case Topic::paths: return change_paths(dialogue, plan);
        case Topic::fencing:
            for (PlannedNode* node :
                 ask_nodes(dialogue, plan, "Nodes whose BMC or its password changes"))
                change_bmc(dialogue, plan, *node);
            return change_options(dialogue, plan, topic);
        case Topic::watchdogs:
            for (PlannedNode* node : ask_nodes(dialogue, plan, "Nodes whose watchdog changes"))
                change_watchdog(dialogue, *node);
            return change_options(dialogue, plan, topic);
        case Topic::recovery:
        case Topic::guests: return change_options(dialogue, plan, topic);
        case Topic::messages: return change_messages(dialogue, plan);
        case Topic::firewall: return ask_firewall(dialogue, plan);
        case Topic::arming:
            if (plan.state.armed == Armed::yes)
                return tell("`inquest disarm` disarms the cluster.");
            plan.choices["arm"] =
                says_yes(dialogue, "Arm the cluster at the end?", ends_armed(plan));
    }
}

}  // namespace

void complete_plan(const Dialogue& dialogue, Plan& plan) {
    if (const Names cards = cards_of_unknown_switches(plan); !cards.empty()) {
        tell("Look at the cables of " + listing(cards) +
             ". A stack that reboots as a whole is one switch.");
        if (dialogue.confirms({"one_switch", "Do these cards share one switch?", "no"}))
            share_one_switch(plan);
    }
    for (const PlannedPath& path : plan.paths) {
        if (path.kind == PathKind::disk) ask_addresses(dialogue, plan, path);
    }
    ask_missing_bmcs(dialogue, plan);
    if (plan.is_first_setup() && plan.messages.empty() && plan.state.notify_targets.empty())
        ask_mail(dialogue, plan, plan.earlier);
    if (!plan.has_new_nodes() && !plan.is_first_setup()) return;
    if (members_have_rules(plan) && nftables_nodes(plan).empty())
        plan.opens_firewall = !has_all_rules(plan);
    else if (has_firewall(plan))
        ask_firewall(dialogue, plan);
}

bool agree_on_plan(const Dialogue& dialogue, Plan& plan) {
    const auto check = [&](const std::string& typed) -> Objection {
        const std::string word = lower_case(typed), fault = fault_of(plan);
        if (word == "y" || word == "yes")
            return fault.empty() ? std::nullopt : Objection(Error{fault});
        if (word == "n" || word == "no" || (word.size() == 1 && word >= "1" && word <= "9"))
            return std::nullopt;
        return Error{"answer yes, no, or a number from 1 to 9"};
    };
    const bool may_split = !plan.state.founded() && !plan.unreached.empty();
    for (;;) {
        print("\n" + plan_text(plan));
        if (may_split)
            tell("If a node that was not reached has a cluster, this would make a second one.");
        const char answer =
            lower_case(
                dialogue.ask({"plan.apply",
                              "Apply this plan? (yes, no, or the number of a line to change)",
                              may_split ? "no" : "yes", check}))
                .front();
        if (answer == 'y' || answer == 'n') return answer == 'y';
        change_topic(dialogue, plan, static_cast<Topic>(answer - '0'));
    }
}

void replace_failed_watchdog(const Dialogue& dialogue, Plan& plan, PlannedNode& node,
                             const std::string& instead) {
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
        change_watchdog(dialogue, node);
    }
    // The accepted plan may not have named the risk of this watchdog.
    for (const Option& option : options_of(plan)) {
        if (std::ranges::count(agreed, option.key, &Option::key) == 0)
            ask_option(dialogue, plan, option);
    }
}

void change_messages(const Dialogue& dialogue, Plan& plan) {
    const Keys before = std::exchange(plan.messages, {});
    tell("`inquest notify` also sets up ntfy, Slack, Teams and Gotify, and removes a target.");
    if (plan.nodes.front().facts.can_notify_proxmox &&
        says_yes(dialogue, "Send the messages through Proxmox VE?",
                 !before.contains("notify.mail"))) {
        plan.messages["notify_proxmox"] = "yes";
        return;
    }
    ask_mail(dialogue, plan, before);
    if (plan.messages.contains("notify.user"))
        plan.messages["notify.from"] = dialogue.ask(
            {"notify.from", "Sender's address", value_in(before, "notify.from", "default")});
}

void confirm_replacements(const Dialogue& dialogue, const Plan& plan) {
    for (const PlannedNode& node : plan.nodes) {
        if (node.entry != PlannedNode::Entry::replaces) continue;
        tell(
            fmt::format("The cluster will assume that the old {} is off for good, or was "
                        "reinstalled. If it still runs, its VMs may run twice and corrupt their "
                        "disks. Check its power LEDs and cables.",
                        node.name()));
        if (dialogue.ask({"plan.off",
                          "Type " + node.name() + " if you have seen that the old one runs no more",
                          "no"}) != node.name())
            stop("nothing has changed",
                 "switch the old " + node.name() + " off, and run `inquest setup` again");
    }
}

}  // namespace inquest::cli::setup

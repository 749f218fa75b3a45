#include "heartbeat/cli/setup/member_questions.hpp"

#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/path_questions.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

/// A node that is only invited may be invited again, which replaces its token.
Objection taken_name(const Plan& plan, const std::string& name) {
    const AgreedMember* member = plan.state.member(std::string_view(name));
    if (member != nullptr && member->join_state == AgreedMember::JoinState::joined)
        return Error{name + " is a member"};
    for (const PlannedNode* node : plan.all_nodes()) {
        if (node->name() == name) return Error{name + " is in the plan already"};
    }
    return std::nullopt;
}

void invite_by_token(Plan& plan, const std::string& name, Role role) {
    PlannedNode node{.facts = {.name = name},
                     .entry = PlannedNode::Entry::joins,
                     .role = role,
                     .needs_token = true};
    ask_addresses(plan, plan.invited.emplace_back(std::move(node)));
}

/// Removes them from the plan, and returns their names.
Names take_invited(Plan& plan, Role role) {
    Names names;
    for (const PlannedNode& node : plan.invited) {
        if (node.role == role) names.push_back(node.name());
    }
    std::erase_if(plan.invited, [&](const PlannedNode& node) { return node.role == role; });
    return names;
}

void invite_by_ssh(Plan& plan, const Facts& facts) {
    PlannedNode node{.facts = facts, .entry = PlannedNode::Entry::joins, .role = Role::witness};
    const Objection taken = taken_name(plan, node.name());
    const std::string obstacle = taken ? taken->message : obstacle_of(plan, node);
    if (!obstacle.empty()) return tell("It cannot be the witness: " + obstacle + ".");
    place_on_paths(plan, node);
    plan.invited.push_back(std::move(node));
}

}  // namespace

void ask_nodes_to_invite(Plan& plan) {
    Names proposal = take_invited(plan, Role::voter);
    for (const std::string& name : hosts_to_invite(plan.state)) {
        if (!taken_name(plan, name) && std::ranges::count(proposal, name) == 0)
            proposal.push_back(name);
    }
    const auto check = [&](const std::string& typed) -> Objection {
        const Names names = items_of(typed);
        for (const std::string& name : names) {
            if (std::ranges::count(names, name) > 1) return Error{"name " + name + " once"};
            if (auto taken = taken_name(plan, name)) return taken;
        }
        return std::nullopt;
    };
    tell("Each other node that runs VMs joins with a token, which this run prints.");
    const std::string typed =
        ask_user({"invite", "Names of nodes to invite", list_answer(proposal), check});
    for (const std::string& name : items_of(typed)) invite_by_token(plan, name, Role::voter);
}

bool lacks_witness(const Plan& plan) {
    return member_count(plan) == 2 ||
           std::ranges::any_of(plan.state.members, [](const AgreedMember& one) {
               return one.role == Role::witness &&
                      one.join_state == AgreedMember::JoinState::invited;
           });
}

void ask_witness(Plan& plan, const ReachWitness& reach) {
    const Names before = take_invited(plan, Role::witness);
    tell(
        "Two nodes need a third vote. A witness gives it, and runs no VMs. It can be any small "
        "machine outside the cluster, such as that of corosync's QDevice.");
    const auto check = [&](const std::string& typed) {
        return typed == "none" ? std::nullopt : taken_name(plan, typed);
    };
    std::string name = before.empty() ? "none" : before.front();
    if (reach) {
        name = ask_user({"plan.witness", "The witness (name or address, or none)", name, check});
        if (name == "none") return;
        if (const std::optional<Facts> facts = reach(name)) return invite_by_ssh(plan, *facts);
        tell("Without ssh, the witness joins with a token.");
    }
    name =
        ask_user({"node", "Name of the witness, or none", is_valid_name(name) ? name : "", check});
    if (name != "none") invite_by_token(plan, name, Role::witness);
}

}  // namespace inquest::cli::setup

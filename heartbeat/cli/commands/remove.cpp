// inquest remove and leave: a member takes no part any more.
//
// Steps: 1. the removal is agreed on, and with it a new key, for the removed node knows the old
// ones; 2. the coordinator lets the key sign when all that remain have it, whether this command
// still waits or not. Given again after a kill it finds the node gone, and waits for the key.
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/key_change.hpp"
#include "heartbeat/cli/commands/bad_disks.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/contradiction_text.hpp"
#include "heartbeat/core/cluster/successor_rules.hpp"
#include "heartbeat/core/settings/receipt.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <optional>

namespace inquest::cli {
namespace {

bool lists(const Json& ledger, const char* list, const std::string& node) {
    const Json& entries = list_of(ledger, list);
    return std::any_of(entries.begin(), entries.end(),
                       [&](const Json& entry) { return text_of(entry, "name") == node; });
}

wire::Exit wait_for_key_without(const Command& command, const std::string& node, Waiting& waiting) {
    const wire::Exit exit =
        wait_for_key(command, node + " is removed, but the new key did not take effect", waiting);
    if (exit != wire::Exit::healthy) return exit;
    if (command.json)
        print(line({{"removed", node}}) + "\n");
    else
        say(node +
            " is removed, and its keys are no longer in use. Run `inquest reset-node` on it before "
            "you invite it again.\n");
    return exit;
}

/// Which VMs the node owns: they are in the way of its removal.
std::string owned_by(const Command& command, const std::string& node) {
    const auto reply = ask<api::Vms>(command);
    std::string names;
    if (!reply) return names;
    for (const api::Vm& vm : reply->vms) {
        if (vm.owner == node) names += (names.empty() ? "" : ", ") + api::label(vm);
    }
    return names;
}

/// Nothing where the node owns no VM.
std::optional<wire::ErrorReply> in_the_way(const Command& command, const std::string& node,
                                           const std::string& what) {
    const std::string vms = owned_by(command, node);
    if (vms.empty()) return std::nullopt;
    const auto status = ask_or_empty<api::Status>(command);
    const api::Peer* peer = find_peer(status, node);
    const std::string remedy =
        peer == nullptr || is_up(*peer)
            ? "move each with `inquest vm move VM NODE`, or stop it with `inquest vm stop VM`"
            : node + " is silent, so wait until it is fenced; or switch it off, and only then " +
                  "run `inquest confirm-off " + node + "`";
    return wire::ErrorReply{{what, "it owns guarded VMs: " + vms, remedy}, wire::Exit::failed};
}

std::optional<wire::ErrorReply> unless_switched_off(const std::string& node,
                                                    const std::string& what) {
    if (can_ask() && may_go_on("Is " + node + " switched off?")) return std::nullopt;
    return wire::ErrorReply{{what, "it may still run VMs",
                             "switch it off, and confirm that with `inquest confirm-off " + node +
                                 "`, or with this command at a terminal"},
                            wire::Exit::failed};
}

/// Nothing fences a removed node.
std::optional<wire::ErrorReply> ask_about_false_fence(const Or<ClusterState>& state,
                                                      const std::string& node,
                                                      const std::string& what) {
    const AgreedMember* member = state ? state->member(node) : nullptr;
    if (member == nullptr || !may_run_freed_vms(*member)) return std::nullopt;
    say("warning: " + node +
        " has outlived its power-off, and may still run second copies of VMs: switch that machine "
        "off\n");
    for (const Contradiction& known : member->contradictions) {
        if (!known.vms.empty()) say("warning: " + disks_to_check(*state, known) + "\n");
    }
    return unless_switched_off(node, what);
}

void tell_of_vm_rules(const Or<ClusterState>& before, const std::string& node) {
    const AgreedMember* gone = before ? before->member(node) : nullptr;
    if (gone == nullptr) return;
    std::vector<std::string> names;
    for (const GuardedVm& vm : before->vms.list) {
        if (has_rule_about(vm, gone->id)) names.push_back(vm.name);
    }
    if (names.empty()) return;
    say(node + " is in the --nodes or --prefer of " + listing(names) +
        ". A new node of that name takes its place there; otherwise change them with `inquest vm "
        "guard`.\n");
}

/// Names the devices that only this node has used, and a storage cut that stays.
void tell_what_is_left(const Command& command, const Or<ClusterState>& before) {
    const std::string& node = command.life.name;
    const AgreedMember* gone = before ? before->member(node) : nullptr;
    if (gone == nullptr) return;
    if (!gone->fence.levels.empty())
        say("The fencing levels and plugs of " + node +
            " are deleted. A successor needs its own.\n");
    for (const FenceDevice& device : before->devices) {
        const auto uses_it = [&](const AgreedMember& member) {
            return config::names_device(member.fence, device.name);
        };
        if (uses_it(*gone) && std::ranges::count_if(before->members, uses_it) == 1)
            say("The fence device " + device.name +
                " stays, with the settings of the old machine. `inquest setup` on a successor asks "
                "for its BMC; `inquest config push` changes or removes a device.\n");
    }
    const auto status = ask_or_empty<api::Status>(command);
    for (const api::CutOffMachine& one : status.removed_machines) {
        if (one.node == node) say("warning: " + one.what + ": " + one.remedy + "\n");
    }
}

wire::Exit has_left(const Command& command) {
    if (command.json)
        print(line({{"left", true}}) + "\n");
    else
        say("this node has left its cluster; run `inquest reset-node` to clear its state\n");
    return wire::Exit::healthy;
}

}  // namespace

wire::Exit run_remove(const Command& command) {
    const std::string& node = command.life.name;
    const std::string what = node + " is not removed";
    if (text_of(ledger(command).value_or(Json::object()), "node") == node)
        return refused("a node does not remove itself", node + " is this node",
                       "run `inquest leave` here, or `inquest remove " + node + "` on another");
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const Or<Json> before = ledger(command);
    if (!before) return refused(before.error());
    if (!lists(*before, "members", node) && lists(*before, "tombstones", node)) {
        say(node + " was removed before\n");
        return wait_for_key_without(command, node, waiting);
    }
    if (const auto obstacle = in_the_way(command, node, what)) return refused(*obstacle);
    if (const auto declined = ask_about_bad_disks(command, node, what)) return refused(*declined);
    const Or<ClusterState> settings = agreed_settings(command);
    if (const auto declined = ask_about_false_fence(settings, node, what))
        return refused(*declined);
    waiting.renew();  // the time at a prompt does not count
    const Or<Agreed> agreed = agree(command, wire::RemoveChange{node}, what, waiting);
    if (!agreed) return refused(agreed.error());
    tell_what_is_left(command, settings);
    tell_of_vm_rules(settings, node);
    return wait_for_key_without(command, node, waiting);
}

wire::Exit run_leave(const Command& command) {
    const Or<Json> before = ledger(command);
    if (!before) {
        if (!was_removed(command)) return refused(before.error());
        return has_left(command);
    }
    Waiting waiting(command.life.timeout);
    const std::string what = "this node has not left";
    if (const auto behind = catch_up(command, what, waiting))
        return was_removed(command) ? has_left(command) : refused(*behind);
    const std::string node = text_of(*before, "node");
    if (const auto obstacle = in_the_way(command, node, what)) return refused(*obstacle);
    if (const auto declined = ask_about_bad_disks(command, node, what)) return refused(*declined);
    const Or<ClusterState> settings = agreed_settings(command);
    const Or<Agreed> agreed = agree(command, wire::RemoveChange{node}, what, waiting);
    // A node that removes itself may hear no more of it than that it is removed.
    if (!agreed && !was_removed(command)) return refused(agreed.error());
    tell_of_vm_rules(settings, node);
    return has_left(command);
}

}  // namespace inquest::cli

#include "heartbeat/cli/setup/path_questions.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

void ask_shared_disk(const Plan& plan, PlannedNode& node, const std::string& path) {
    const auto check = [&](const std::string& typed) {
        return typed == "none" ? std::nullopt : answer_fault("disk." + path, typed);
    };
    for (const std::string& disk : node.facts.disks)
        tell(node.name() + " has the unused disk " + disk + ".");
    if (node.entry == PlannedNode::Entry::founds) tell("Setup overwrites the disk that you name.");
    const std::string device =
        ask_user({"plan.disk", fmt::format("Shared disk of {} on {} (or none)", path, node.name()),
                  value_in(node.disks, path, ""), check});
    node.disks.erase(path);
    if (device == "none") {
        node.addresses.erase(path);
        return;
    }
    node.addresses.emplace(path, free_slot(addresses_on(plan, path)));
    node.disks[path] = device;
}

std::string proposed_address(const Plan& plan, const PlannedNode& node, const PlannedPath& path) {
    if (node.addresses.contains(path.name) || !node.needs_token)
        return value_in(node.addresses, path.name, "none");
    std::string known;
    for (const PlannedPath& other : plan.paths) {
        if (known.empty() && other.kind == PathKind::udp)
            known = value_in(node.addresses, other.name, "");
    }
    return likely_address(addresses_on(plan, path.name), plan.nodes.front().name(), path.kind,
                          node.name(), node.role, known);
}

void ask_address(const Plan& plan, PlannedNode& node, const PlannedPath& path) {
    const Keys taken = addresses_on(plan, path.name);
    const auto check = [&](const std::string& typed) {
        return node.needs_token ? free_address(taken, node.name())(typed)
                                : absent_address(node, typed);
    };
    const std::string& first = plan.nodes.front().name();
    const std::string example =
        node.needs_token ? fmt::format(" ({} has {})", first, value_in(taken, first, "none")) : "";
    const std::string address =
        ask_user({"address." + node.name() + "." + path.name,
                  "Address of " + node.name() + " on " + path.name + example,
                  proposed_address(plan, node, path), check});
    node.addresses.erase(path.name);
    if (address != "none") node.addresses[path.name] = address;
}

/// Shows the founder's networks, and returns the plan's paths as `paths` can name them.
std::vector<PathProposal> show_paths(const Plan& plan) {
    const PlannedNode& founder = plan.nodes.front();
    std::vector<PathProposal> known;
    Column names{"path", {}}, addresses{"address", {}}, devices{"device", {}},
        remarks{"remark", {}};
    for (const PlannedPath& path : plan.paths) {
        const std::string own = value_in(founder.addresses, path.name, "");
        const auto found = std::ranges::find(founder.facts.networks, own, &Network::address);
        const Network network = found == founder.facts.networks.end() ? Network{} : *found;
        known.push_back({path.name, (path.kind == PathKind::rdma ? "rdma:" : "") + own, path.fate,
                         network.device});
        names.cells.push_back(path.name);
        addresses.cells.push_back(known.back().address);
        devices.cells.push_back(clean(network.device));
        remarks.cells.push_back(clean(network.remark));
    }
    print(table({.width = 79}, {names, addresses, devices, remarks}));
    std::erase_if(known,
                  [&](const PathProposal& one) { return !founder.addresses.contains(one.name); });
    return known;
}

void choose_paths(Plan& plan) {
    const std::vector<PathProposal> known = show_paths(plan);
    tell(
        "Use at least two independent paths. Write one of your own as NAME=ADDRESS, with the "
        "address of " +
        plan.nodes.front().name() +
        ". For RoCE write NAME=rdma:ADDRESS, and for a shared disk NAME=slot-1.");
    Names used;
    for (const PlannedPath& path : plan.paths) {
        if (path.is_used && plan.nodes.front().addresses.contains(path.name))
            used.push_back(path.name);
    }
    const auto check = [&](const std::string& typed) -> Objection {
        const auto chosen = chosen_paths(known, typed);
        if (!chosen) return Error{chosen.error()};
        for (const PathProposal& path : *chosen) {
            if (auto absent = absent_address(plan.nodes.front(), path.plain_address()))
                return absent;
        }
        return std::nullopt;
    };
    const auto chosen =
        chosen_paths(known, ask_user({"paths", "Paths to use", join(used, " "), check})).value();
    for (PlannedPath& path : plan.paths)
        path.is_used = std::ranges::count(chosen, path.name, &PathProposal::name) > 0;
    tell("Paths through the same switch fail together: give their switches the same name.");
    for (PathProposal path : chosen) {
        const auto same = std::ranges::find(known, path.name, &PathProposal::name);
        const bool is_new = same == known.end() || same->address != path.address;
        // A second name for a card must not look like a second switch.
        const auto card =
            std::ranges::find(known, path.plain_address(), &PathProposal::plain_address);
        if (is_new && card != known.end() && path.fate == path.name) path.fate = card->fate;
        if (is_new) add_path(plan, path);
        PlannedPath& planned = *std::ranges::find(plan.paths, path.name, &PlannedPath::name);
        planned.fate = ask_user({"fate." + path.name, "Switch of " + path.name, path.fate});
        if (!is_new || planned.kind != PathKind::disk) continue;
        for (PlannedNode& node : plan.nodes) ask_shared_disk(plan, node, path.name);
    }
}

}  // namespace

void ask_addresses(const Plan& plan, PlannedNode& node) {
    for (const PlannedPath& path : plan.paths) {
        if (!path.is_used) continue;
        if (path.kind == PathKind::disk && !node.needs_token)
            ask_shared_disk(plan, node, path.name);
        else
            ask_address(plan, node, path);
    }
}

void complete_paths(Plan& plan) {
    if (const Names cards = cards_of_unknown_switches(plan); !cards.empty()) {
        tell("Look at the cables of " + listing(cards) +
             ". A stack that reboots as a whole is one switch.");
        if (user_agrees("Do these cards share one switch?", /*is_proposed=*/false))
            share_one_switch(plan);
    }
    for (const PlannedPath& path : plan.paths) {
        for (PlannedNode& node : plan.nodes) {
            const bool is_on_it = plan.token.empty() || node.addresses.contains(path.name);
            if (path.kind == PathKind::disk && node.is_new() && is_on_it)
                ask_shared_disk(plan, node, path.name);
        }
    }
}

void change_paths(Plan& plan) {
    if (plan.state.founded())
        tell(
            "`inquest config push` changes the paths, and `inquest readdress` a member's address.");
    else
        choose_paths(plan);
    const bool is_due =
        !fault_of(plan).empty() || std::ranges::any_of(plan.invited, &PlannedNode::needs_token);
    const bool has_others = plan.is_for_one_node ? !plan.invited.empty() : plan.has_new_nodes();
    if (!has_others || !user_agrees("Change the addresses of the new nodes?", is_due)) return;
    for (PlannedNode& node : plan.nodes) {
        if (node.is_new() && !plan.is_for_one_node) ask_addresses(plan, node);
    }
    for (PlannedNode& node : plan.invited) ask_addresses(plan, node);
}

}  // namespace inquest::cli::setup

#include "heartbeat/cli/setup/plan/plan_paths.hpp"

#include "heartbeat/config/address.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

/// How well a network fits the path on which another node has the address `known`; 0: not at all.
int fit_of(const Network& network, const PlannedPath& path, const std::string& known) {
    if (path.kind == PathKind::disk ||
        network.address.starts_with("dev:") != (path.kind == PathKind::l2))
        return 0;
    if (path.kind == PathKind::l2)
        return network.address == known ? 2 : network.name == path.name ? 1 : 0;
    if (config::is_in_subnet({network.device, network.address, network.netmask}, known))
        return network.is_recommended ? 3 : 2;
    // The addresses of a routed mesh have no common subnet.
    return network.name.starts_with("mesh-") && guess_address(network.address, known) == known ? 1
                                                                                               : 0;
}

bool has_address(const Keys& addresses, const std::string& address) {
    return std::ranges::any_of(addresses, [&](const auto& one) { return one.second == address; });
}

void place_on_path(PlannedNode& node, const PlannedPath& path, const std::string& known) {
    int best = 0;
    for (const Network& network : node.facts.networks) {
        // A machine without a RoCE card may be in that path's subnet too.
        if (node.role == Role::witness && path.kind == PathKind::rdma && !network.is_rdma) continue;
        const int fit = fit_of(network, path, known);
        if (fit <= best || has_address(node.addresses, network.address)) continue;
        best = fit;
        node.addresses[path.name] = network.address;
    }
}

void place_new_nodes(Plan& plan, const PlannedPath& path) {
    const Keys known = addresses_on(plan, path.name);
    for (auto* group : {&plan.nodes, &plan.invited}) {
        for (PlannedNode& node : *group) {
            if (node.is_new() && !known.empty() && !node.addresses.contains(path.name))
                place_on_path(node, path, known.begin()->second);
        }
    }
}

PathKind kind_of_address(const std::string& address) {
    if (address.starts_with("slot-")) return PathKind::disk;
    if (address.starts_with("dev:")) return PathKind::l2;
    return address.starts_with("rdma:") ? PathKind::rdma : PathKind::udp;
}

void propose_path(Plan& plan, const Network& network) {
    PlannedPath path{network.name,
                     network.is_rdma ? PathKind::rdma : kind_of_address(network.address),
                     network.fate};
    plan.nodes.front().addresses[path.name] = network.address;
    place_new_nodes(plan, path);
    path.is_used = network.is_recommended &&
                   (plan.is_for_one_node || addresses_on(plan, path.name).size() > 1);
    plan.paths.push_back(path);
}

std::vector<PathProposal> used_as_proposals(const Plan& plan) {
    std::vector<PathProposal> used;
    for (const PlannedPath& path : plan.paths) {
        if (path.is_used)
            used.push_back({path.name, path.kind == PathKind::rdma ? "rdma:" : "", path.fate, ""});
    }
    return used;
}

void connect_member(const PlannedNode& node, ClusterState& state) {
    std::erase_if(state.members, [&](const AgreedMember& one) { return one.name == node.name(); });
    state.newest_id = state.next_id();
    AgreedMember member{.id = state.newest_id,
                        .name = node.name(),
                        .role = node.role,
                        .votes = Vote::yes,
                        .join_state = AgreedMember::JoinState::joined};
    for (std::size_t path = 0; path < state.paths.size(); ++path) {
        if (const auto own = node.addresses.find(state.paths[path].name);
            own != node.addresses.end())
            member.addresses.push_back({PathId(static_cast<std::uint8_t>(path)), own->second});
    }
    state.members.push_back(std::move(member));
}

}  // namespace

void plan_paths(Plan& plan) {
    for (const AgreedPath& path : plan.state.paths) {
        if (path.admin == Switched::off) continue;
        plan.paths.push_back({path.name, path.kind, path.fate});
        place_new_nodes(plan, plan.paths.back());
    }
    if (plan.state.founded()) return;
    for (const Network& network : plan.nodes.front().facts.networks) propose_path(plan, network);
}

void add_path(Plan& plan, const PathProposal& own) {
    const std::string address = own.plain_address();
    Names replaced{own.name};
    for (const PlannedPath& path : plan.paths) {
        if (!path.is_used && addresses_on(plan, path.name)[plan.nodes.front().name()] == address)
            replaced.push_back(path.name);
    }
    for (const std::string& name : replaced) {
        std::erase_if(plan.paths, [&](const PlannedPath& path) { return path.name == name; });
        for (PlannedNode& node : plan.nodes) node.addresses.erase(name);
        for (PlannedNode& node : plan.invited) node.addresses.erase(name);
    }
    plan.paths.push_back({own.name, kind_of_address(own.address), own.fate});
    plan.nodes.front().addresses[own.name] = address;
    place_new_nodes(plan, plan.paths.back());
}

void place_on_paths(const Plan& plan, PlannedNode& node) {
    for (const PlannedPath& path : plan.paths) {
        const Keys known = addresses_on(plan, path.name);
        if (path.is_used && is_ip(path.kind) && !known.empty())
            place_on_path(node, path, known.begin()->second);
    }
}

Objection absent_address(const PlannedNode& node, const std::string& typed) {
    const auto address = config::parse_address(typed);
    if (!address || !config::is_ip(*address)) return std::nullopt;
    if (std::ranges::count(node.facts.addresses, address->text) > 0) return std::nullopt;
    Names own;
    for (const Network& network : node.facts.networks) {
        if (network.address == address->text) return std::nullopt;
        if (!network.address.starts_with("dev:")) own.push_back(network.address);
    }
    return Error{node.name() + (own.empty() ? " has no network" : " has only " + listing(own))};
}

Objection foreign_token(const ClusterState& state, MemberId invited, const Names& here) {
    const AgreedMember& self = *state.member(invited);
    const auto is_here = [&](const PathAddress& one) {
        return std::ranges::count(here, one.address) > 0;
    };
    if (std::ranges::any_of(self.addresses, is_here)) return std::nullopt;
    const std::string lead = "that is the token of " + self.name + ", and this host has ";
    for (const AgreedMember& other : state.members) {
        if (std::ranges::any_of(other.addresses, is_here))
            return Error{lead + "the address of " + other.name};
    }
    return Error{lead + "none of its addresses"};
}

Keys addresses_on(const Plan& plan, const std::string& path) {
    Keys all = addresses_on(plan.state, path);
    for (const PlannedNode* node : plan.all_nodes()) {
        if (node->is_new()) all.erase(node->name());
        if (node->addresses.contains(path)) all[node->name()] = node->addresses.at(path);
    }
    return all;
}

Names cards_of_unknown_switches(const Plan& plan) {
    const auto used = used_as_proposals(plan);
    Names names;
    if (plan.state.founded() || !may_have_two_switches(used)) return names;
    for (const PathProposal& path : used) {
        if (!is_switched_ethernet(path)) continue;
        const Network& own =
            *std::ranges::find(plan.nodes.front().facts.networks, path.name, &Network::name);
        for (const std::string& card : own.cards.empty() ? Names{own.device} : own.cards) {
            if (std::ranges::count(names, card) == 0) names.push_back(card);
        }
    }
    return names;
}

void share_one_switch(Plan& plan) {
    auto used = used_as_proposals(plan);
    put_on_one_switch(used);
    for (const PathProposal& path : used)
        std::ranges::find(plan.paths, path.name, &PlannedPath::name)->fate = path.fate;
}

ClusterState wired_state(const Plan& plan) {
    ClusterState state = plan.state;
    for (const PlannedPath& path : plan.paths) {
        if (path.is_used && !plan.state.founded())
            state.paths.push_back({path.name, path.kind, path.fate});
    }
    for (const PlannedNode* node : plan.all_nodes()) {
        if (node->is_new()) connect_member(*node, state);
    }
    return state;
}

StandIns planned_stand_ins(const Plan& plan) {
    AddressUses uses;
    for (const PlannedNode& node : plan.nodes) {
        uses.storage.insert(node.facts.ceph_addresses.begin(), node.facts.ceph_addresses.end());
        uses.guests.insert(node.facts.guest_addresses.begin(), node.facts.guest_addresses.end());
    }
    return stand_ins(wired_state(plan), uses);
}

std::size_t member_count(const Plan& plan) { return wired_state(plan).members.size(); }

std::string panic_obstacle(const Plan& plan, const PlannedNode& node) {
    std::string first;
    for (const PlannedPath& path : plan.paths) {
        if (!path.is_used || !is_ip(path.kind)) continue;
        const auto network = std::ranges::find(
            node.facts.networks, addresses_on(plan, path.name)[node.name()], &Network::address);
        if (network == node.facts.networks.end()) continue;
        if (network->panic_obstacle.empty()) return "";
        if (first.empty()) first = network->panic_obstacle;
    }
    return first.empty() ? "no interface of its IP paths was found" : first;
}

}  // namespace inquest::cli::setup

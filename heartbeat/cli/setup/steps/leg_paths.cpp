#include "heartbeat/cli/setup/steps/leg_paths.hpp"

#include "netmon/bonds.hpp"
#include "netmon/local_side.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

namespace inquest::cli::setup {
namespace {

struct PathOverBond {
    AgreedPath path;
    std::string tag;
};

/// Maps the address of each leg to the first IP path over its bond.
std::map<std::string, PathOverBond> mendable_legs(const ClusterState& state,
                                                  const AgreedMember& self,
                                                  const netmon::Table& network) {
    std::map<std::string, PathOverBond> legs;
    for (const PathAddress& own : self.addresses) {
        const AgreedPath& path = state.paths[own.path.value];
        const netmon::Link* top = netmon::link_of(network, {own.path, "", own.address});
        if (top == nullptr || path.admin == Switched::off) continue;
        for (const netmon::Link* link : netmon::foundation(network, *top)) {
            if (is_mendable_leg(network, *link))
                legs.emplace("dev:" + link->name,
                             PathOverBond{path, leg_tag(network, *top, *link)});
        }
    }
    return legs;
}

/// The address that it finds may have a VLAN's tag.
const PathAddress* address_on_leg(const AgreedMember& member, const std::string& leg) {
    const auto found = std::ranges::find_if(member.addresses, [&](const PathAddress& one) {
        return one.address == leg || one.address.starts_with(leg + ":");
    });
    return found == member.addresses.end() ? nullptr : &*found;
}

/// Appends a path where none is free. Nothing: the cluster has no room for it.
std::optional<PathId> free_leg_path(std::vector<AgreedPath>& paths, const std::set<PathId>& taken,
                                    const AgreedPath& over_bond) {
    for (char letter = 'a'; letter <= 'z'; ++letter) {
        const std::string name = std::string("leg-") + letter;
        const auto found = std::ranges::find(paths, name, &AgreedPath::name);
        const PathId id(static_cast<std::uint8_t>(found - paths.begin()));
        if (found != paths.end()) {
            if (found->kind == PathKind::l2 && found->admin == Switched::on && !taken.contains(id))
                return id;
        } else if (paths.size() < paths_max) {
            // The wizard calls a bond's failure domain so if all its legs end at one switch.
            const bool shares_switch = over_bond.fate.starts_with("sw-");
            paths.push_back(
                {name, PathKind::l2, shares_switch ? over_bond.fate : name, over_bond.port});
            return id;
        }
    }
    return std::nullopt;
}

}  // namespace

/// The kernel's ARP monitor changes legs by itself, and IPoIB carries no Ethernet frames.
bool is_mendable_leg(const netmon::Table& network, const netmon::Link& port) {
    const netmon::Link* above = network.link(port.master);
    return above != nullptr && above->bond && !port.is_ipoib() &&
           above->bond->mode == netmon::BondMode::active_backup &&
           above->bond->arp_interval == Duration::zero();
}

std::string leg_tag(const netmon::Table& network, const netmon::Link& top,
                    const netmon::Link& leg) {
    for (const netmon::Link* link : netmon::foundation(network, top)) {
        if (link->vlan != 0 && link != &leg &&
            std::ranges::count(netmon::foundation(network, *link), &leg) > 0)
            return ":vlan" + std::to_string(link->vlan);
    }
    return "";
}

std::vector<LegPath> leg_paths(const ClusterState& state, const AgreedMember& self,
                               const netmon::Table& network) {
    std::vector<AgreedPath> paths = state.paths;
    std::set<PathId> taken;
    for (const PathAddress& own : self.addresses) taken.insert(own.path);
    std::vector<LegPath> all;
    for (const auto& [leg, over_bond] : mendable_legs(state, self, network)) {
        const PathAddress* own = address_on_leg(self, leg);
        const PathAddress* known = own;
        for (const AgreedMember& other : state.members) {
            const PathAddress* alike = address_on_leg(other, leg);
            if (known == nullptr && alike != nullptr && !taken.contains(alike->path)) known = alike;
        }
        const std::optional<PathId> id =
            known != nullptr ? known->path : free_leg_path(paths, taken, over_bond.path);
        if (!id) continue;
        taken.insert(*id);
        all.push_back({*id, paths[id->value],
                       known != nullptr ? known->address : leg + over_bond.tag, own != nullptr});
    }
    return all;
}

}  // namespace inquest::cli::setup

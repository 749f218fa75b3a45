#include "netmon/uplink.hpp"

#include "netmon/bonds.hpp"
#include "netmon/local_side.hpp"

#include <algorithm>
#include <array>

namespace inquest::netmon {
namespace {

using UplinkKind = UplinkState::Kind;

/// The veths of containers (LXC, Docker, libvirt, systemd-nspawn), and those of Proxmox VE's
/// firewall bridges. `pr_` leads up to the bridge of an SDN network, whose end `ln_` leads out.
bool is_inner_veth(const Link& port) {
    constexpr std::array<std::string_view, 7> prefixes{"veth", "vnet", "vb-", "ve-",
                                                       "fwpr", "fwln", "pr_"};
    return std::ranges::any_of(prefixes,
                               [&](std::string_view one) { return port.name.starts_with(one); });
}

/// A veth counts only on a bridge without a card, as on a host that is itself a container.
std::vector<const Link*> uplink_ports(const Table& table, const Link& bridge) {
    std::vector<const Link*> ports = below(table, bridge);
    std::erase_if(ports, [](const Link* port) { return port->kind == "dummy"; });
    if (!ports.empty()) return ports;
    for (const auto& [index, port] : table.links()) {
        if (port.master == bridge.index && port.kind == "veth" && !is_inner_veth(port))
            ports.push_back(&port);
    }
    return ports;
}

bool has_telling_carrier(const Link& link) {
    constexpr std::array<std::string_view, 8> kinds{"",    "bond", "team",    "veth",
                                                    "dsa", "vlan", "macvlan", "ipvlan"};
    return std::ranges::count(kinds, link.kind) > 0;
}

UplinkState follow_link(const Table& table, const Link& link, int depth_left);

UplinkState follow_bridge(const Table& table, const Link& bridge, int depth_left) {
    UplinkState all;
    bool is_any_opaque = false;
    for (const Link* port : uplink_ports(table, bridge)) {
        const UplinkState one = follow_link(table, *port, depth_left);
        if (one.kind == UplinkKind::good) all.ports.push_back(port);
        all.cards.insert(all.cards.end(), one.cards.begin(), one.cards.end());
        all.dead_ports.insert(all.dead_ports.end(), one.dead_ports.begin(), one.dead_ports.end());
        if (one.kind == UplinkKind::lost) all.why += (all.why.empty() ? "" : ", ") + one.why;
        is_any_opaque = is_any_opaque || one.kind == UplinkKind::opaque;
    }
    if (all.ports.empty() && is_any_opaque) return {UplinkKind::opaque};
    if (all.ports.empty() && all.why.empty())
        return {UplinkKind::absent, bridge.name + " has no uplink port"};
    if (all.ports.empty())
        return {.kind = UplinkKind::lost, .why = all.why, .dead_ports = all.dead_ports};
    if (bridge.admin == Admin::down) return {UplinkKind::lost, bridge.name + " is switched off"};
    return {UplinkKind::good, "", all.ports, all.cards};
}

/// Proxmox VE joins the bridge of an SDN network to that of its zone by a pair of veths.
const Link* lower_link(const Table& table, const Link& link) {
    const Link* peer = link.name.starts_with("ln_") ? table.link(link.peer) : nullptr;
    return table.link(peer != nullptr ? peer->master : link.lower);
}

/// `depth_left` ends a ring, which the table may hold between two notifications.
UplinkState follow_link(const Table& table, const Link& link, int depth_left) {
    if (depth_left == 0) return {UplinkKind::opaque};
    if (link.kind == "bridge") return follow_bridge(table, link, depth_left - 1);
    if (!has_telling_carrier(link)) return {UplinkKind::opaque};
    std::vector<const Link*> cards{&link};
    if (const Link* lower = lower_link(table, link)) {
        UplinkState state = follow_link(table, *lower, depth_left - 1);
        if (state.kind != UplinkKind::good) return state;
        cards = state.cards;
    } else if (link.name.starts_with("ln_")) {
        return {UplinkKind::absent, link.name + " leads to no bridge"};
    }
    const auto lost = [&](const std::string& why) -> UplinkState {
        return {.kind = UplinkKind::lost, .why = why, .dead_ports = port_names(table, link)};
    };
    if (link.admin == Admin::down) return lost(link.name + " is switched off");
    if (link.bond) {
        const Judgement bond = judge(table, {.path = {}, .interface = link.name, .address = ""});
        if (bond.fault != Fault::none) return lost(bond.reason);
    }
    if (link.carrier == Carrier::lost) return lost(link.name + " has no carrier");
    if (link.carrier == Carrier::dormant)
        return lost(link.name + " waits for authentication such as 802.1X");
    return {UplinkKind::good, "", {&link}, cards};
}

}  // namespace

std::vector<std::string> port_names(const Table& table, const Link& link) {
    if (!link.bond) return {link.name};
    std::vector<std::string> names;
    for (const Link* leg : below(table, link)) names.push_back(leg->name);
    return names;
}

UplinkState follow_uplink(const Table& table, std::string_view name) {
    constexpr int depth_max = 12;
    const Link* link = table.link(name);
    if (link == nullptr) return {UplinkKind::absent, std::string(name) + " does not exist"};
    return follow_link(table, *link, depth_max);
}

}  // namespace inquest::netmon

#include "netmon/uplink.hpp"

#include "netmon/bonds.hpp"
#include "netmon/local_side.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <span>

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

/// Null unless it is an internal port. The datapath in user space makes those as taps.
const std::string* ovs_bridge_of(const OvsInterfaces& ovs, const Link& link) {
    const auto one = ovs.find(link.name);
    const bool is_internal = one != ovs.end() && one->second.kind == OvsInterface::Kind::internal;
    return is_internal ? &one->second.bridge : nullptr;
}

/// A veth counts only on a bridge without a card, as on a host that is itself a container.
std::vector<const Link*> uplink_ports(const OvsInterfaces& ovs,
                                      const std::vector<const Link*>& all) {
    std::vector<const Link*> cards, veths;
    for (const Link* port : all) {
        const bool is_ordinary = !leads_to_guests(*port) && port->kind != "dummy";
        if (is_ordinary || ovs_bridge_of(ovs, *port) != nullptr) cards.push_back(port);
        if (port->kind == "veth" && !is_inner_veth(*port)) veths.push_back(port);
    }
    return cards.empty() ? veths : cards;
}

bool has_telling_carrier(const Link& link) {
    constexpr std::array<std::string_view, 8> kinds{"",    "bond", "team",    "veth",
                                                    "dsa", "vlan", "macvlan", "ipvlan"};
    return std::ranges::count(kinds, link.kind) > 0;
}

struct Wiring {
    const Table& table;
    const OvsInterfaces& ovs;
};

UplinkState opaque(const std::string& link) {
    return {.kind = UplinkKind::opaque, .opaque_link = link};
}

/// One good way is enough, and the bridge is lost only if none may work.
UplinkState best_of(const std::string& bridge, const std::vector<UplinkState>& ways) {
    UplinkState good{UplinkKind::good}, lost{UplinkKind::lost};
    for (const UplinkState& way : ways) {
        std::ranges::copy(way.ports, std::back_inserter(good.ports));
        std::ranges::copy(way.cards, std::back_inserter(good.cards));
        std::ranges::copy(way.dead_ports, std::back_inserter(lost.dead_ports));
        if (way.kind == UplinkKind::lost) lost.why += (lost.why.empty() ? "" : ", ") + way.why;
        if (good.opaque_link.empty()) good.opaque_link = way.opaque_link;
    }
    if (!good.cards.empty()) return good;
    if (!good.opaque_link.empty()) return opaque(good.opaque_link);
    if (lost.why.empty()) return {UplinkKind::absent, bridge + " has no uplink port"};
    return lost;
}

UplinkState follow_link(const Wiring& host, const Link& link, int depth_left);

void follow_ports(const Wiring& host, const std::vector<const Link*>& all, int depth_left,
                  std::vector<UplinkState>& ways) {
    for (const Link* port : uplink_ports(host.ovs, all)) {
        ways.push_back(follow_link(host, *port, depth_left));
        if (ways.back().kind == UplinkKind::good) ways.back().ports = {port};
    }
}

UplinkState follow_bridge(const Wiring& host, const Link& bridge, int depth_left) {
    std::vector<const Link*> ports;
    for (const auto& [index, port] : host.table.links()) {
        if (port.master == bridge.index) ports.push_back(&port);
    }
    std::vector<UplinkState> ways;
    follow_ports(host, ports, depth_left, ways);
    UplinkState state = best_of(bridge.name, ways);
    // Only the database tells an internal port of the datapath in user space from a guest's tap.
    const bool is_unread = host.ovs.empty() && host.table.link("ovs-netdev") != nullptr;
    const auto is_tap = [](const Link* port) { return port->kind == "tun"; };
    if (state.kind != UplinkKind::good && is_unread && std::ranges::any_of(ports, is_tap))
        return opaque(bridge.name);
    if (state.kind == UplinkKind::good && bridge.admin == Admin::down)
        return {UplinkKind::lost, bridge.name + " is switched off"};
    return state;
}

/// `first` and the bridges that patch ports join to it.
std::vector<std::string> patched_bridges(const OvsInterfaces& ovs, const std::string& first) {
    std::vector<std::string> bridges{first};
    for (std::size_t next = 0; next < bridges.size(); ++next) {
        for (const auto& [name, one] : ovs) {
            const auto peer = one.bridge == bridges[next] ? ovs.find(one.peer) : ovs.end();
            if (peer != ovs.end() && std::ranges::count(bridges, peer->second.bridge) == 0)
                bridges.push_back(peer->second.bridge);
        }
    }
    return bridges;
}

/// The members of a bond count as ports. The bridge forwards even if `internal` is switched off.
UplinkState follow_open_vswitch(const Wiring& host, const Link& internal, const std::string& own,
                                int depth_left) {
    std::vector<UplinkState> ways;
    for (const std::string& bridge : patched_bridges(host.ovs, own)) {
        const std::size_t known_ways = ways.size();
        std::vector<const Link*> ports;
        for (const auto& [index, port] : host.table.links()) {
            const auto one = host.ovs.find(port.name);
            if (one != host.ovs.end() && one->second.bridge == bridge &&
                one->second.kind == OvsInterface::Kind::system)
                ports.push_back(&port);
        }
        follow_ports(host, ports, depth_left, ways);
        for (const auto& [name, one] : host.ovs) {
            if (one.bridge == bridge && one.kind == OvsInterface::Kind::other)
                ways.push_back(opaque(name));
        }
        // A patch port may change the tags.
        for (UplinkState& way : std::span(ways).subspan(known_ways)) {
            if (bridge != own) way.ports.clear();
        }
    }
    UplinkState state = best_of(own, ways);
    if (state.kind != UplinkKind::good || internal.name == own) return state;
    // Another internal port may have a tag of its own.
    state.ports.assign(internal.admin == Admin::up ? 1 : 0, &internal);
    return state;
}

/// Proxmox VE joins the bridge of an SDN network to that of its zone by a pair of veths.
const Link* lower_link(const Table& table, const Link& link) {
    const Link* peer = link.name.starts_with("ln_") ? table.link(link.peer) : nullptr;
    return table.link(peer != nullptr ? peer->master : link.lower);
}

/// `depth_left` ends a ring, which the table may hold between two notifications.
UplinkState follow_link(const Wiring& host, const Link& link, int depth_left) {
    const Table& table = host.table;
    if (depth_left == 0) return opaque(link.name);
    if (link.kind == "bridge") return follow_bridge(host, link, depth_left - 1);
    if (const std::string* bridge = ovs_bridge_of(host.ovs, link))
        return follow_open_vswitch(host, link, *bridge, depth_left - 1);
    if (!has_telling_carrier(link)) return opaque(link.name);
    UplinkState state{.kind = UplinkKind::good, .cards = {&link}};
    if (const Link* lower = lower_link(table, link)) {
        state = follow_link(host, *lower, depth_left - 1);
        if (state.kind != UplinkKind::good) return state;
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
    state.ports = {&link};
    return state;
}

}  // namespace

std::vector<std::string> port_names(const Table& table, const Link& link) {
    if (!link.bond) return {link.name};
    std::vector<std::string> names;
    for (const Link* leg : below(table, link)) names.push_back(leg->name);
    return names;
}

UplinkState follow_uplink(const Table& table, const OvsInterfaces& ovs, std::string_view name) {
    constexpr int depth_max = 12;
    const Link* link = table.link(name);
    if (link == nullptr) return {UplinkKind::absent, std::string(name) + " does not exist"};
    return follow_link({table, ovs}, *link, depth_max);
}

}  // namespace inquest::netmon

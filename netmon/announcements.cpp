#include "netmon/announcements.hpp"

#include "netmon/bonds.hpp"

#include <chrono>
#include <initializer_list>
#include <linux/if_ether.h>
#include <optional>

namespace inquest::netmon {
namespace {

bool leaves_by(const Table& table, const Link& link, LinkIndex bond) {
    const Link* const found = bond_under(table, link);
    return found != nullptr && found->index == bond;
}

/// Nothing: the port does not carry this VLAN.
std::optional<std::uint16_t> tag_on(LinkIndex port, std::uint16_t vlan,
                                    const BridgeTables& bridges) {
    if (vlan == 0) return vlan;
    for (const BridgeTables::Vlans& range : bridges.vlans) {
        if (range.port == port && range.first <= vlan && vlan <= range.last)
            return range.is_tagged ? vlan : std::uint16_t{0};
    }
    return std::nullopt;
}

/// `bridge fdb add` makes an entry for each VLAN of the port, and one without a VLAN.
bool repeats_tagged_entry(const MacOnLink& entry, const BridgeTables& bridges) {
    if (entry.vlan != 0) return false;
    for (auto other = bridges.addresses.upper_bound(entry);
         other != bridges.addresses.end() && other->mac == entry.mac; ++other) {
        if (other->link == entry.link) return true;
    }
    return false;
}

}  // namespace

SeenAddresses recall_guests(const Table& table, SeenAddresses seen, Instant now,
                            BridgeTables& bridges) {
    std::erase_if(seen, [&](const auto& entry) {
        const auto learnt = bridges.addresses.lower_bound({.mac = entry.first.mac});
        return (learnt != bridges.addresses.end() && learnt->mac == entry.first.mac) ||
               table.link(entry.first.link) == nullptr ||
               now - entry.second > std::chrono::hours(1);
    });
    for (const MacOnLink& entry : bridges.addresses) {
        const Link* const port = table.link(entry.link);
        if (port != nullptr && leads_to_guests(*port)) seen[entry] = now;
    }
    for (const auto& entry : seen) bridges.addresses.insert(entry.first);
    return seen;
}

std::set<MacOnLink> announcements(const Table& table, LinkIndex bond, const BridgeTables& bridges) {
    std::vector<const Link*> uplinks;
    for (const auto& [index, link] : table.links()) {
        if (link.master != no_link && !leads_to_guests(link) && leaves_by(table, link, bond))
            uplinks.push_back(&link);
    }
    std::set<MacOnLink> all;
    for (const MacOnLink& entry : bridges.addresses) {
        const Link* const port = table.link(entry.link);
        if (port == nullptr || port->admin == Admin::down) continue;
        if (port->kind == "macvtap" && leaves_by(table, *port, bond))
            all.insert({entry.mac, 0, port->lower});
        if (!leads_to_guests(*port) || repeats_tagged_entry(entry, bridges)) continue;
        for (const Link* uplink : uplinks) {
            if (uplink->master != port->master) continue;
            if (const auto tag = tag_on(uplink->index, entry.vlan, bridges))
                all.insert({entry.mac, *tag, uplink->index});
        }
    }
    return all;
}

std::vector<std::uint8_t> announcement_frame(const MacOnLink& guest) {
    constexpr std::uint16_t ethernet = 1;
    constexpr std::uint16_t address_lengths = 0x0604;
    constexpr std::uint16_t reverse_request = 3;
    std::vector<std::uint8_t> frame(ETH_ALEN, 0xff);
    const auto add_mac = [&] {
        for (const std::uint8_t byte : guest.mac) frame.push_back(byte);
    };
    const auto add_words = [&](std::initializer_list<std::uint16_t> words) {
        for (const std::uint16_t each : words) {
            frame.push_back(static_cast<std::uint8_t>(each >> 8U));
            frame.push_back(static_cast<std::uint8_t>(each));
        }
    };
    add_mac();
    if (guest.vlan != 0) add_words({ETH_P_8021Q, guest.vlan});
    add_words({ETH_P_RARP, ethernet, ETH_P_IP, address_lengths, reverse_request});
    add_mac();
    add_words({0, 0});
    add_mac();
    // The frame is still long enough when a switch has removed its tag.
    frame.resize(ETH_ZLEN + 4);
    return frame;
}

}  // namespace inquest::netmon

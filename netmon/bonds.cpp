#include "netmon/bonds.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <linux/if_bonding.h>

namespace inquest::netmon {

namespace {

/// The kernel judges churn once, 60 s after LACP begins, and keeps the result until LACP restarts
/// (ad_churn_machine). A port that collects and distributes has recovered since.
bool has_churn(const LacpPort& port) {
    constexpr unsigned carrying = LACP_STATE_COLLECTING | LACP_STATE_DISTRIBUTING;
    if ((port.own & carrying) == carrying) return false;
    return port.own_churn == Churn::churning || port.partner_churn == Churn::churning;
}

std::string lacp_trouble(const Bond& bond, const LacpPort& port) {
    if ((port.own & LACP_STATE_DEFAULTED) != 0) return "its switch sends no LACP packets";
    if ((port.own & LACP_STATE_EXPIRED) != 0) return "its switch has stopped sending LACP packets";
    // Before churn, which the kernel reports for every leg of a standby aggregator.
    if (bond.bundle && bond.bundle->id != port.bundle)
        return "LACP keeps it out of the bundle: it leads to another switch, or has another speed";
    if (has_churn(port)) return "its switch and this node do not agree on the bundle (LACP churn)";
    return {};
}

}  // namespace

std::string_view word(BondMode mode) {
    switch (mode) {
        case BondMode::balance_rr: return "balance-rr";
        case BondMode::active_backup: return "active-backup";
        case BondMode::balance_xor: return "balance-xor";
        case BondMode::broadcast: return "broadcast";
        case BondMode::lacp: return "802.3ad";
        case BondMode::balance_tlb: return "balance-tlb";
        case BondMode::balance_alb: return "balance-alb";
    }
    return "?";
}

bool leads_to_guests(const Link& port) { return port.kind == "tun" || port.kind == "veth"; }

bool is_open_vswitch(const Link& link) { return link.kind == "openvswitch"; }

std::vector<const Link*> below(const Table& table, const Link& link) {
    std::vector<const Link*> found;
    if (const Link* lower = table.link(link.lower)) found.push_back(lower);
    const bool is_bridge = link.kind == "bridge";
    if (!link.bond && !is_bridge) return found;
    for (const auto& [index, port] : table.links()) {
        if (port.master != link.index || (is_bridge && leads_to_guests(port))) continue;
        found.push_back(&port);
    }
    return found;
}

/// Links cannot stand on each other in a ring, but notices that are half told may say so.
std::vector<const Link*> foundation(const Table& table, const Link& link) {
    std::vector<const Link*> found{&link};
    for (std::size_t i = 0; i < found.size(); ++i) {
        for (const Link* lower : below(table, *found[i])) {
            if (std::find(found.begin(), found.end(), lower) == found.end()) found.push_back(lower);
        }
    }
    return found;
}

const Link* bond_under(const Table& table, const Link& link) {
    const std::vector<const Link*> all = foundation(table, link);
    const auto found = std::find_if(all.begin(), all.end(),
                                    [](const Link* each) { return each->bond.has_value(); });
    return found == all.end() ? nullptr : *found;
}

std::string trouble_of(const Link& bond, const Link& leg) {
    if (leg.admin == Admin::down) return fmt::format("switched off (ip link set {} up)", leg.name);
    if (leg.carrier == Carrier::lost) return "no carrier";
    if (leg.carrier == Carrier::dormant)
        return "dormant, waiting for authentication such as 802.1X";
    if (!leg.leg || !bond.bond) return {};
    switch (leg.leg->mii) {
        case Mii::up: break;
        case Mii::going_down: return fmt::format("{} is about to mark it down", bond.name);
        case Mii::down:
            return bond.bond->arp_interval > Duration::zero()
                       ? "it gets no ARP replies"
                       : fmt::format("{} has marked it down", bond.name);
        case Mii::coming_back: return "its carrier is back, but its updelay has not expired";
    }
    return leg.leg->lacp ? lacp_trouble(*bond.bond, *leg.leg->lacp) : "";
}

bool is_in_use(const Link& bond, const Link& leg) {
    if (bond.bond->active != no_link) return leg.index == bond.bond->active;
    return leg.leg && leg.leg->in_use;
}

bool is_watched(const Bond& bond) {
    return bond.miimon > Duration::zero() || bond.arp_interval > Duration::zero();
}

std::string runs_on(const Table& table, const Link& bond) {
    std::vector<std::string> used;
    std::vector<std::string> spare;
    for (const Link* leg : below(table, bond)) {
        if (!trouble_of(bond, *leg).empty()) continue;
        (is_in_use(bond, *leg) ? used : spare).push_back(leg->name);
    }
    if (!used.empty()) return fmt::format("{} runs on {}", bond.name, listed(used));
    if (spare.empty()) return fmt::format("{} has no working leg", bond.name);
    return fmt::format("{} {} {}", bond.name,
                       is_watched(*bond.bond) ? "changes over to" : "does not change over to",
                       listed(spare));
}

std::string listed(const std::vector<std::string>& names) {
    return names.empty() ? "" : listing(names);
}

}  // namespace inquest::netmon

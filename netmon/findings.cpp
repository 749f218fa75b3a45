#include "netmon/findings.hpp"

#include "netmon/bonds.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <linux/if_bonding.h>
#include <set>

namespace inquest::netmon {

namespace {

using Findings = std::vector<Finding>;

bool bears_a_bridge(const Table& table, const Link& bond) {
    return std::any_of(table.links().begin(), table.links().end(), [&](const auto& entry) {
        const Link& link = entry.second;
        return link.kind == "bridge" && bond_under(table, link) == &bond;
    });
}

/// What speaks against a mode for links that must tell a broken leg from a broken node. The others
/// fit.
const char* objection(BondMode mode, bool under_a_bridge) {
    switch (mode) {
        case BondMode::balance_rr:
            return "balance-rr sends every other frame over each leg: if one leg's switch hangs, "
                   "half of all frames are lost, and the others arrive out of order";
        case BondMode::balance_xor:
            return "balance-xor needs a static bundle on the switch, which is not verified: a leg "
                   "outside it drops traffic to some peers";
        case BondMode::broadcast:
            return "broadcast sends every frame over all legs: peers receive duplicates, and a "
                   "broken leg goes unnoticed";
        case BondMode::balance_alb:
            return under_a_bridge ? "balance-alb answers ARP with changing addresses, and a bridge "
                                    "uses the bond: guests lose their network"
                                  : nullptr;
        case BondMode::active_backup:
        case BondMode::lacp:
        case BondMode::balance_tlb: break;
    }
    return nullptr;
}

/// The switch asks this node to speak only every 30 s, so it notices a dead leg after 90 s.
bool switch_is_slow(const Link& leg) {
    if (!leg.leg || !leg.leg->lacp) return false;
    const LacpPort& port = *leg.leg->lacp;
    const bool is_heard = (port.own & (LACP_STATE_DEFAULTED | LACP_STATE_EXPIRED)) == 0;
    return is_heard && (port.partner & LACP_STATE_LACP_TIMEOUT) == 0;
}

void check_lacp(const Link& bond, const std::vector<const Link*>& legs, Findings& found) {
    const Bond& told = *bond.bond;
    if (told.mode != BondMode::lacp) return;
    if (told.bundle && told.bundle->partner == no_mac)
        found.push_back({bond.name, "no switch has answered its LACP: only one leg is in use",
                         "enable LACP on its switch ports, or use active-backup"});
    if (told.rate == LacpRate::slow)
        found.push_back(
            {.name = bond.name,
             .what = "lacp_rate is slow: a leg whose switch hangs drops frames for 90 s",
             .remedy = fmt::format("set `bond-lacp-rate 1` (fast) for {} in "
                                   "/etc/network/interfaces, and restart the bond",
                                   bond.name),
             .is_slow_lacp = true});
    std::vector<std::string> slow;
    for (const Link* leg : legs) {
        if (switch_is_slow(*leg)) slow.push_back(leg->name);
    }
    if (!slow.empty())
        found.push_back(
            {.name = bond.name,
             .what = fmt::format("the switch at {} asks for slow LACP: it notices a dead leg "
                                 "after 90 s",
                                 listed(slow)),
             .remedy = "set the LACP timeout of its ports to short (fast) on the switch",
             .is_slow_lacp = true});
}

std::string one_card(const Link& a, const Link& b) {
    if (a.card.empty() || a.card != b.card) return {};
    return fmt::format("{} and {} are ports of one card ({})", a.name, b.name, a.card);
}

void check_cards(const Link& bond, const std::vector<const Link*>& legs, Findings& found) {
    for (std::size_t i = 1; i < legs.size(); ++i) {
        const std::string same = one_card(*legs[i - 1], *legs[i]);
        if (!same.empty())
            found.push_back({bond.name, same + ": both legs fail if the card does",
                             "plug one leg into another card"});
    }
}

/// A frame as long as the link allows must fit through all that it stands on. The legs of a bond
/// are given its MTU when they join, so one that differs was changed by itself. An IPoIB child
/// has its own queue pair, so its parent's MTU does not limit it.
void check_mtu(const Table& table, const Link& link, Findings& found) {
    if (link.kind == "ipoib") return;
    for (const Link* lower : below(table, link)) {
        const bool fits =
            link.bond ? lower->mtu_bytes == link.mtu_bytes : lower->mtu_bytes >= link.mtu_bytes;
        if (fits) continue;
        found.push_back({link.name,
                         fmt::format("its MTU is {}, that of {} below it {}", link.mtu_bytes,
                                     lower->name, lower->mtu_bytes),
                         fmt::format("`ip link set {} mtu {}`, or longer frames are lost",
                                     lower->name, link.mtu_bytes)});
    }
}

bool has_open_vswitch(const std::vector<const Link*>& links) {
    return std::any_of(links.begin(), links.end(),
                       [](const Link* link) { return is_open_vswitch(*link); });
}

/// A warning makes `doctor` exit with 3, so it must end once its remedy has been followed.
void check_open_vswitch(const Table& table, const Link& link, std::span<const PathOnLink> paths,
                        Findings& found) {
    if (!is_open_vswitch(link)) return;
    const bool carries_all = std::all_of(paths.begin(), paths.end(), [&](const PathOnLink& path) {
        return has_open_vswitch(foundation(table, *path.link));
    });
    found.push_back({link.name,
                     "Inquest cannot see below Open vSwitch, so a lost cable or bond leg goes "
                     "unreported",
                     carries_all ? "add a path on a NIC outside Open vSwitch" : ""});
}

/// The switch that a bond's LACP partner says it is; a pair that poses as one says the same.
const Mac* partner_of(const Link* bond) {
    if (bond == nullptr || !bond->bond->bundle) return nullptr;
    const Mac& partner = bond->bond->bundle->partner;
    return partner == no_mac ? nullptr : &partner;
}

/// What two paths have in common, so that it takes both when it fails; empty: nothing that is
/// known.
std::string shared(const Table& table, const Link& a, const Link& b) {
    const std::vector<const Link*> under_a = foundation(table, a);
    const std::vector<const Link*> under_b = foundation(table, b);
    for (const Link* link : under_a) {
        if (std::find(under_b.begin(), under_b.end(), link) != under_b.end())
            return fmt::format("both go over {}", link->name);
    }
    // Even separate bridges depend on one ovs-vswitchd.
    if (has_open_vswitch(under_a) && has_open_vswitch(under_b)) return "both go over Open vSwitch";
    for (const Link* one : under_a) {
        for (const Link* other : under_b) {
            if (std::string same = one_card(*one, *other); !same.empty()) return same;
        }
    }
    const Mac* partner_a = partner_of(bond_under(table, a));
    const Mac* partner_b = partner_of(bond_under(table, b));
    if (partner_a != nullptr && partner_b != nullptr && *partner_a == *partner_b)
        return "both end at one switch, or a pair of switches that acts as one (LACP)";
    return {};
}

/// A path over one leg is there to watch that leg, whoever else goes over the bond.
bool watches_a_leg(const Table& table, const Link& link, const Link& other) {
    if (!link.leg) return false;
    const std::vector<const Link*> under = foundation(table, other);
    return std::find(under.begin(), under.end(), &link) != under.end();
}

/// A routed path that has no route is left on the link with its address.
bool only_holds_address(const PathOnLink& path) {
    return path.is_routed && (path.link->name == "lo" || path.link->kind == "dummy");
}

void check_shared(const Table& table, std::span<const PathOnLink> paths, Findings& found) {
    std::set<std::string> reported;
    for (std::size_t i = 0; i < paths.size(); ++i) {
        for (std::size_t j = i + 1; j < paths.size(); ++j) {
            if (paths[i].path == paths[j].path) continue;
            if (only_holds_address(paths[i]) || only_holds_address(paths[j])) continue;
            const Link& one = *paths[i].link;
            const Link& other = *paths[j].link;
            if (watches_a_leg(table, one, other) || watches_a_leg(table, other, one)) continue;
            const std::string common = shared(table, one, other);
            const std::string both = fmt::format("{} and {}", paths[i].path, paths[j].path);
            if (common.empty() || !reported.insert(both).second) continue;
            found.push_back({both, common + ": they fail together",
                             "use a separate NIC and switch for each path", true});
        }
    }
}

}  // namespace

std::vector<Finding> findings_of_bond(const Table& table, const Link& bond) {
    Findings found;
    const std::vector<const Link*> legs = below(table, bond);
    if (const char* why = objection(bond.bond->mode, bears_a_bridge(table, bond)))
        found.push_back({bond.name, why, "use active-backup, or 802.3ad with LACP on the switch"});
    if (!is_watched(*bond.bond))
        found.push_back({bond.name,
                         "link monitoring is off (miimon 0): it keeps sending on a dead leg",
                         fmt::format("`ip link set {} type bond miimon 100`", bond.name)});
    if (legs.size() < 2)
        found.push_back({bond.name, legs.empty() ? "it has no leg" : "it has only one leg",
                         "give it a second one, on another card and another switch"});
    check_lacp(bond, legs, found);
    check_cards(bond, legs, found);
    return found;
}

Finding summary_of(const Table& table, const HcaPort& port) {
    const Link* link = interface_of(table, port);
    std::vector<std::string> counted;
    for (const HcaPort::Count& count : port.faults) {
        if (count.times > 0) counted.push_back(fmt::format("{} {}", count.what, count.times));
    }
    const std::string errors = port.faults.empty() ? "its error counters cannot be read"
                               : counted.empty()   ? "no errors counted"
                                                   : "it has counted " + listed(counted);
    return {port.name(),
            fmt::format("{}{} at {}; {}", link == nullptr ? "" : link->name + " is ", port.state,
                        port.rate, errors),
            ""};
}

std::vector<Finding> findings(const Table& table, std::span<const PathOnLink> paths) {
    Findings found;
    std::set<LinkIndex> seen;
    for (const PathOnLink& path : paths) {
        for (const Link* link : foundation(table, *path.link)) {
            if (!seen.insert(link->index).second) continue;
            if (link->bond) {
                Findings of_bond = findings_of_bond(table, *link);
                std::move(of_bond.begin(), of_bond.end(), std::back_inserter(found));
            }
            check_mtu(table, *link, found);
            check_open_vswitch(table, *link, paths, found);
        }
    }
    check_shared(table, paths, found);
    return found;
}

}  // namespace inquest::netmon

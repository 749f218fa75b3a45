#include "netmon/legs.hpp"

#include "netmon/bonds.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace inquest::netmon {

namespace {

using To = LegChange::To;
using PathsOfBonds = std::map<LinkIndex, std::vector<PathId>>;

PathsOfBonds bonds_of(const Table& table, std::span<const Wanted> paths) {
    PathsOfBonds found;
    for (const Wanted& path : paths) {
        const Link* link = link_of(table, path);
        const Link* bond = link == nullptr ? nullptr : bond_under(table, *link);
        if (bond == nullptr) continue;
        std::vector<PathId>& over = found[bond->index];
        if (over.empty() || over.back() != path.path) over.push_back(path.path);
    }
    return found;
}

const KnownLeg* find(const std::vector<KnownLeg>& legs, LinkIndex bond, LinkIndex link) {
    const auto found = std::find_if(legs.begin(), legs.end(), [&](const KnownLeg& leg) {
        return leg.bond == bond && leg.link == link;
    });
    return found == legs.end() ? nullptr : &*found;
}

/// Does the bond's traffic go over this leg? While none works, the kernel names one all the same.
bool carries(const KnownLeg& leg) { return leg.in_use && leg.trouble.empty(); }

/// What is new about a leg, if anything. `bond_is_new`: which leg is in use is no news then.
void tell(const KnownLeg* before, const KnownLeg& now, bool bond_is_new,
          const std::vector<PathId>& paths, std::vector<LegChange>& changes) {
    const bool was_good = before == nullptr || before->trouble.empty();
    const bool is_good = now.trouble.empty();
    if (was_good != is_good)
        changes.push_back(
            {is_good ? To::good : To::broken, now.bond_name, now.name, now.trouble, paths});
    const bool has_carried = bond_is_new || (before != nullptr && carries(*before));
    if (carries(now) && !has_carried)
        changes.push_back({To::in_use, now.bond_name, now.name, "", paths});
}

}  // namespace

void Legs::judge(const Table& table, std::span<const Wanted> paths, Instant now,
                 std::vector<LegChange>& changes) {
    std::vector<KnownLeg> looked_at;
    const PathsOfBonds bonds = bonds_of(table, paths);
    for (const auto& [index, over] : bonds) {
        const Link& bond = *table.link(index);
        const bool is_new = std::none_of(known_.begin(), known_.end(), [&](const KnownLeg& leg) {
            return leg.bond == bond.index;
        });
        for (const Link* link : below(table, bond)) {
            KnownLeg leg{.bond = bond.index,
                         .link = link->index,
                         .bond_name = bond.name,
                         .name = link->name,
                         .in_use = is_in_use(bond, *link),
                         .trouble = trouble_of(bond, *link),
                         .since = now};
            const KnownLeg* before = find(known_, bond.index, link->index);
            if (before != nullptr && before->trouble.empty() == leg.trouble.empty())
                leg.since = before->since;
            tell(before, leg, is_new, over, changes);
            looked_at.push_back(std::move(leg));
        }
    }
    for (const KnownLeg& leg : known_) {
        const auto bond = bonds.find(leg.bond);
        if (bond != bonds.end() && find(looked_at, leg.bond, leg.link) == nullptr)
            changes.push_back({To::gone, leg.bond_name, leg.name, "", bond->second});
    }
    known_ = std::move(looked_at);
}

}  // namespace inquest::netmon

#include "heartbeat/daemon/network/bond_mender.hpp"

#include "netmon/active_leg.hpp"
#include "netmon/announcer.hpp"
#include "netmon/bonds.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace inquest::daemon {
namespace {

constexpr Duration bond_look_interval = std::chrono::milliseconds(90);
/// A frame may be lost, and a port whose carrier has just returned may not forward yet.
constexpr int announcement_rounds = 4;
constexpr Duration announcement_interval = std::chrono::seconds(1);
/// Well below the time after which a bridge forgets an address, which is 5 minutes by default.
constexpr Duration bridge_look_interval = std::chrono::minutes(1);

/// The kernel's ARP monitor chooses the legs of such a bond, and two judges would fight.
bool has_arp_monitor(const netmon::Link& bond) {
    return bond.bond->arp_interval > Duration::zero();
}

}  // namespace

std::vector<netmon::LegChange> BondMender::tick(Mode mode, Instant now) {
    if (now < due_) return {};
    due_ = now + bond_look_interval;
    mode_ = mode;
    const netmon::Table& table = parts_.links.table();
    std::set<netmon::LinkIndex> present;
    std::vector<netmon::LegChange> ordered;
    for (const netmon::KnownLeg& leg : parts_.links.legs().known()) {
        const netmon::Link* const bond = table.link(leg.bond);
        if (bond == nullptr || !bond->bond || bond->bond->mode != netmon::BondMode::active_backup ||
            bond->is_ipoib() || !present.insert(leg.bond).second)
            continue;
        Watched& watched = bonds_[leg.bond];
        take_results(*bond, watched);
        if (auto change = mend(*bond, watched, now)) ordered.push_back(std::move(*change));
        announce(*bond, watched, now);
    }
    std::erase_if(bonds_, [&](const auto& entry) { return !present.contains(entry.first); });
    if (std::ranges::none_of(bonds_, [](const auto& entry) { return entry.second.has_failed; }))
        announcing_.succeed();
    return ordered;
}

BondReading BondMender::read(const netmon::Link& bond, Instant now) const {
    const netmon::Table& table = parts_.links.table();
    BondReading reading;
    for (const netmon::Link* leg : netmon::below(table, bond)) {
        reading.legs.push_back(
            {.name = leg->name, .is_up = netmon::trouble_of(bond, *leg).empty()});
        if (leg->index == bond.bond->active) reading.active = leg->name;
    }
    for (std::size_t i = 0; i < parts_.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        const netmon::Link* const link = parts_.links.link_of(path);
        if (link == nullptr) continue;
        if (netmon::bond_under(table, *link) == &bond) reading.paths.push_back(path);
        for (BondReading::Leg& leg : reading.legs) {
            if (leg.name == link->name) leg.paths.push_back(path);
        }
    }
    const Node& node = parts_.node;
    const auto loss = std::bind_front(&Node::loss_from, &node);
    add_evidence(reading, {node.matrix(), node.roster(), parts_.traffic.full_size(), loss, now});
    return reading;
}

std::optional<netmon::LegChange> BondMender::mend(const netmon::Link& bond, Watched& watched,
                                                  Instant now) {
    const netmon::Table& table = parts_.links.table();
    BondReading reading = read(bond, now);
    reading.may_change = mode_ == Mode::mend && !has_arp_monitor(bond);
    reading.is_changing = watched.changing.valid();
    const std::optional<LegOrder> order = watched.rule.step(reading, parts_.cluster.timing, now);
    if (!order) return std::nullopt;
    watched.changing =
        start_kernel_call<void>("bond", [of = bond.index, to = table.link(order->leg)->index] {
            return netmon::set_active_leg(of, to);
        });
    return netmon::LegChange{netmon::LegChange::To::chosen, bond.name, order->leg, order->reason,
                             reading.paths};
}

/// The announcer rereads the bridges' MAC tables each time, so it skips a guest that has left.
void BondMender::announce(const netmon::Link& bond, Watched& watched, Instant now) {
    const netmon::LinkIndex active = bond.bond->active;
    if (std::exchange(watched.active, active).value_or(active) != active ||
        watched.rule.has_dead_leg_returned()) {
        const bool is_wanted = mode_ == Mode::mend && active != netmon::no_link;
        watched.announcements_left = is_wanted ? announcement_rounds : 0;
        watched.announce_at = now;
    }
    if (mode_ != Mode::mend || active == netmon::no_link) watched.has_failed = false;
    if (watched.announcing.valid() || now < watched.announce_at ||
        (watched.announcements_left == 0 && mode_ != Mode::mend))
        return;
    const netmon::LinkIndex of =
        watched.announcements_left > 0 || watched.has_failed ? bond.index : netmon::no_link;
    if (watched.announcements_left > 0) --watched.announcements_left;
    watched.announce_at =
        now + (watched.announcements_left > 0 ? announcement_interval : bridge_look_interval);
    watched.announcing = start_kernel_call<void>("bond", [of, guests = watched.guests, now] {
        return netmon::announce_guests(of, *guests, now);
    });
}

/// A leg that was not changed shows as the fault of its bond.
void BondMender::take_results(const netmon::Link& bond, Watched& watched) {
    if (has_ended(watched.changing)) {
        if (const Result<void> done = watched.changing.get(); !done)
            parts_.journal.log(Level::warning, fmt::format("{}: its leg was not changed: {}",
                                                           bond.name, done.error().message()));
    }
    if (!has_ended(watched.announcing)) return;
    const Result<void> done = watched.announcing.get();
    watched.has_failed = !done;
    if (done) return;
    const std::string why =
        fmt::format("{}: not all guests were announced: {}", bond.name, done.error().message());
    if (announcing_.fail(why)) parts_.journal.log(Level::warning, why);
}

std::vector<PathId> BondMender::mended_legs(const netmon::Link& link) const {
    const netmon::Link* const bond = netmon::bond_under(parts_.links.table(), link);
    std::vector<PathId> paths;
    if (mode_ != Mode::mend || bond == nullptr || !bonds_.contains(bond->index) ||
        has_arp_monitor(*bond))
        return paths;
    for (const netmon::Link* leg : netmon::below(parts_.links.table(), *bond)) {
        for (std::size_t i = 0; i < parts_.cluster.paths.size(); ++i) {
            const PathId path(static_cast<std::uint8_t>(i));
            if (parts_.links.link_of(path) == leg) paths.push_back(path);
        }
    }
    return paths;
}

std::optional<BondMender::Trouble> BondMender::trouble_of(const netmon::Link& bond) const {
    const auto found = bonds_.find(bond.index);
    if (found == bonds_.end() || found->second.rule.fault() == BondFault::none) return std::nullopt;
    const BondRule& rule = found->second.rule;
    if (rule.fault() == BondFault::no_trunk)
        return Trouble{
            "bond-no-trunk", "its active leg " + rule.complaint(),
            "Check the trunk between the switches and its VLANs, then the firewall. Without a "
            "trunk, all nodes must use the same switch."};
    std::string remedy = fmt::format("Run `ip link set {} type bond active_slave {}` on that node.",
                                     bond.name, rule.spare());
    if (rule.has_tried_in_vain())
        remedy = fmt::format(
            "Repair that leg. A change to {} did not help: check the trunk between the switches.",
            rule.spare());
    else if (mode_ == Mode::report && !has_arp_monitor(bond))
        remedy += " An armed cluster with `recovery.mend_bonds = true` does that itself.";
    return Trouble{"bond-on-bad-leg",
                   fmt::format("its active leg {}, and {} works", rule.complaint(), rule.spare()),
                   remedy};
}

}  // namespace inquest::daemon

#include "tests/sim/judges/order_oracle.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace inquest::sim {
namespace {

/// A confirmation's life as the manual states it, and a tenth for clocks that drift.
constexpr Duration order_may_follow = std::chrono::milliseconds(3300);

/// The attempts for which a member may give an order.
std::set<std::uint64_t> open_attempts(const AgreedMember* member) {
    std::set<std::uint64_t> open;
    if (member == nullptr || !member->condemnation ||
        member->condemnation->receipt != Receipt::none)
        return open;
    for (const FenceAttempt* attempt : attempts_of(*member->condemnation))
        open.insert(attempt->index);
    return open;
}

std::size_t storages_cut(const AgreedMember* member) {
    return member != nullptr && member->condemnation ? member->condemnation->fenced_storages.size()
                                                     : 0;
}

}  // namespace

void OrderOracle::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    if (world.founded().devices.empty()) return;
    if (!state_.founded()) state_ = world.founded();
    if (const auto* applied = std::get_if<agreement::Applied>(&action))
        apply_entry(world, *applied);
    if (const auto* order = std::get_if<agreement::FenceRequest>(&action))
        judge_reason(world, host,
                     open_attempts(state_.member(order->target)).contains(order->id.attempt),
                     attempt_stood_until_[order->id.attempt], "fences " + order->node);
}

void OrderOracle::apply_entry(const World& world, const agreement::Applied& applied) {
    if (applied.index <= state_.index) return;
    const bool is_accepted = applied.outcome == EntryRefusal::none;
    const auto* acquitted = std::get_if<Acquitted>(&applied.entry.body);
    if (acquitted != nullptr && is_accepted) judge_acquittal(world, *acquitted);
    const auto* begun = std::get_if<UnfencingBegun>(&applied.entry.body);
    if (begun != nullptr && is_accepted) unfencing_begun_[begun->member] = world.now();
    const auto* power_on = std::get_if<PowerOnSet>(&applied.entry.body);
    if (power_on != nullptr && is_accepted && power_on->step.stage == PowerOn::Stage::ordered)
        power_on_ordered_[power_on->member] = world.now();
    std::map<MemberId, std::size_t> cut_before;
    for (const AgreedMember& member : state_.members) {
        for (const std::uint64_t attempt : open_attempts(&member))
            attempt_stood_until_[attempt] = world.now();
        cut_before[member.id] = storages_cut(&member);
        if (storages_cut(&member) > 0) cut_stood_until_[member.id] = world.now();
    }
    for (const RemovedMachine& machine : state_.removed_machines)
        cut_stood_until_[machine.id] = world.now();
    apply(state_, applied.index, applied.entry, {});
    for (const AgreedMember& member : state_.members) {
        if (storages_cut(&member) > cut_before[member.id]) cut_at_[member.id] = applied.index;
    }
}

/// By what the node has written to its disk or applied, not by what it has reported.
void OrderOracle::judge_acquittal(const World& world, const Acquitted& acquitted) {
    const auto place = world.place(acquitted.member);
    if (!place || storages_cut(state_.member(acquitted.member)) == 0) return;
    const Host& host = world.host(*place);
    if (host.runs() && host.scribe().ledger().log().last().value < cut_at_[acquitted.member])
        broken(world, "acquitted-knows-its-losses",
               host_name(world, *place) + " is acquitted, and has not heard of its storage cut");
}

void OrderOracle::ordered(const World& world, const StorageWork& work) {
    using Action = fencing::DeviceCommand::Action;
    const MemberId target = work.order.target;
    const bool is_kept = std::ranges::any_of(state_.removed_machines, [&](const auto& one) {
        return one.id == target && std::ranges::count(one.cuts, work.order.device) > 0;
    });
    if (work.order.action == Action::off && work.order.device.proves == FenceProof::power)
        judge_reason(world, work.by, false, {}, "switches " + work.order.node + " off");
    if (work.order.action == Action::off)
        judge_reason(world, work.by, is_kept || storages_cut(state_.member(target)) > 0,
                     cut_stood_until_[target], "cuts " + work.order.node + " off");
    if (work.order.action == Action::power_on)
        judge_reason(world, work.by, false, power_on_ordered_[target],
                     "powers " + work.order.node + " on");
    if (work.order.action == Action::on)
        judge_reason(world, work.by, false, unfencing_begun_[target], "unfences itself");
}

void OrderOracle::judge_reason(const World& world, std::size_t by, bool stands, Moment stood_until,
                               const std::string& what) {
    if (stands || (stood_until != Moment{} && world.now() - stood_until <= order_may_follow))
        return;
    broken(world, "orders-are-current",
           fmt::format("{} {}, and no committed reason stands", host_name(world, by), what));
}

/// A device that takes longer than its timeout breaks an assumption, and no rule.
void OrderOracle::unfencing(const World& world, const StorageWork& work) {
    const bool is_late = world.fences().takes(work.target) > work.order.device.timeout;
    if (!is_late && storages_cut(state_.member(work.order.target)) > 0)
        broken(world, "unfencing-undoes-no-cut",
               work.order.node + " restores its storage access, and the cluster counts on its cut");
}

void OrderOracle::broken(const World& world, std::string rule, std::string what) {
    const bool told = std::any_of(violations_.begin(), violations_.end(),
                                  [&](const Violation& each) { return each.rule == rule; });
    if (!told) violations_.push_back({world.now(), std::move(rule), std::move(what)});
}

}  // namespace inquest::sim

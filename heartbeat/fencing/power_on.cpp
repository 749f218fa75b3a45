#include "heartbeat/fencing/power_on.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/ledger/membership.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <algorithm>
#include <utility>

namespace inquest::fencing {
namespace {

using PowerStage = PowerOn::Stage;

bool is_open_at(const AgreedMember& member, MemberId self) {
    return member.power_on && member.power_on->by == self &&
           (member.power_on->stage == PowerStage::requested ||
            member.power_on->stage == PowerStage::ordered);
}

}  // namespace

void PowerOnOrders::step(const Context& context, StepWriter& out) {
    const ClusterState& state = context.state;
    is_waiting_ = false;
    if (!started_at_ && !context.has_coordinator) return;
    if (!started_at_) started_at_ = state.index;
    std::erase_if(targets_, [&](const auto& one) { return state.member(one.first) == nullptr; });
    for (const AgreedMember& member : state.members) {
        if (member.id == self_) continue;
        Target& target = targets_[member.id];
        if (target.order) follow(member, target, context, out);
        if (!target.order) begin(member, target, context, out);
        is_waiting_ = is_waiting_ || target.order || target.due_since || is_open_at(member, self_);
    }
}

/// The lowest member that is heard and may run all devices.
bool PowerOnOrders::is_own_turn(const AgreedMember& member, const Context& context) const {
    const auto devices = devices_to_power_on(context.state, member);
    for (const AgreedMember& other : context.state.members) {
        const bool is_there =
            other.id == self_ || ledger::contains(context.reachability.heard, other.id);
        const bool may_run = std::ranges::all_of(
            devices, [&](const FenceDevice* device) { return may_run_device(*device, other.id); });
        if (other.id != member.id && is_there && may_run) return other.id == self_;
    }
    return false;
}

void PowerOnOrders::begin(const AgreedMember& member, Target& target, const Context& context,
                          StepWriter& out) {
    const ClusterState& state = context.state;
    PowerOn step{.stage = PowerStage::ordered, .by = self_};
    if (is_open_at(member, self_)) {
        // An order that commits after its request has expired is never carried out.
        if (member.power_on->stage == PowerStage::ordered || member.power_on->index <= *started_at_)
            return report(member, target, "the order was not confirmed in time", context, out);
        if (check_power_on(state, member) != EntryRefusal::none)
            return report(member, target, "it has got a VM or a fence order meanwhile", context,
                          out);
        step.index = member.power_on->index;
        step.user = member.power_on->user;
    } else {
        const bool is_due = member.condemnation &&
                            why_stays_off(state, member, context.wall_seconds).empty() &&
                            !ledger::contains(context.reachability.heard, member.id);
        target.due_since =
            is_due ? std::optional(target.due_since.value_or(context.now)) : std::nullopt;
        if (!is_due || context.now < after(*target.due_since, power_on_pause)) return;
        if (check_power_on(state, member) != EntryRefusal::none || !is_own_turn(member, context))
            return;
    }
    if (!context.has_coordinator || context.now < target.next_request) return;
    target.next_request = after(context.now, retry_pause);
    target.order = Order{out.ask(PowerOnSet{member.id, std::move(step), context.wall_seconds},
                                 confirmation_lifetime),
                         context.now};
}

void PowerOnOrders::follow(const AgreedMember& member, Target& target, const Context& context,
                           StepWriter& out) {
    Order& order = *target.order;
    if (!order.index) {
        const HandledRequest* handled = context.state.request(order.request);
        const bool is_late = context.now > after(order.proposed, confirmation_lifetime);
        if (is_late || (handled != nullptr && handled->outcome != EntryRefusal::none))
            return target.order.reset();
        if (handled == nullptr) return;
        order.index = handled->index;
        target.next_request = {};
        for (const FenceDevice* device : devices_to_power_on(context.state, member))
            order.commands.push_back(out.run(DeviceCommand::Action::power_on, *device, member));
    }
    if (!order.commands.empty()) return;
    if (is_open_at(member, self_) && member.power_on->index == *order.index)
        return report(member, target, order.error, context, out);
    target.order.reset();
    target.next_request = {};
}

void PowerOnOrders::report(const AgreedMember& member, Target& target, const std::string& error,
                           const Context& context, StepWriter& out) const {
    PowerOn result = *member.power_on;
    if (std::exchange(target.alerted, result.index) != result.index && result.user.empty())
        out.alert({member.name, "off", error.empty() ? "powered-on" : "power-on-failed",
                   error.empty() ? member.name + " is powered on again after its fencing"
                                 : member.name + " may still be off: " + error});
    if (!context.has_coordinator || context.now < target.next_request) return;
    target.next_request = after(context.now, retry_pause);
    result.stage = error.empty() ? PowerStage::done : PowerStage::failed;
    result.why = wire::sanitize(error, fence_why_bytes_max);
    out.ask(PowerOnSet{member.id, std::move(result), context.wall_seconds}, retry_pause);
}

void PowerOnOrders::take(const CommandResult& result) {
    for (auto& [member, target] : targets_) {
        if (!target.order || std::erase(target.order->commands, result.id) == 0) continue;
        if (result.outcome == CommandResult::Outcome::failed)
            target.order->error = result.why.empty() ? "its device has failed" : result.why;
    }
}

}  // namespace inquest::fencing

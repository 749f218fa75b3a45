#include "heartbeat/fencing/standing_cuts.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::fencing {

std::vector<StandingCuts::Cut> StandingCuts::cuts_in(const ClusterState& state) const {
    std::vector<Cut> all;
    for (const AgreedMember& member : state.members) {
        if (member.id == self_ || !member.condemnation) continue;
        for (const FenceDevice& device : devices_that_cut(state, member))
            all.push_back({device, member.id, member.name, member.condemnation->index});
    }
    const AgreedMember* self = state.member(self_);
    for (const RemovedMachine& machine : state.removed_machines) {
        // A device would take a successor for the machine itself.
        if (self == nullptr || predecessor_of(state, *self) == &machine) continue;
        for (const FenceDevice& device : machine.cuts)
            all.push_back({device, machine.id, machine.name, machine.condemnation});
    }
    std::erase_if(all, [&](const Cut& cut) { return !may_run_device(cut.device, self_); });
    return all;
}

void StandingCuts::update_from(const Context& context, StepWriter& out) {
    std::vector<Cut> standing = cuts_in(context.state);
    for (Cut& cut : standing) cut.due = context.now + check_interval;
    for (Cut& known : cuts_) {
        // A late order would cut off the node's next boot.
        if (Cut* same = find_in(standing, [&](const Cut& cut) { return cut.is_same(known); }))
            *same = std::move(known);
        else
            out.cancel(known.command);
    }
    cuts_ = std::move(standing);
}

void StandingCuts::step(const Context& context, StepWriter& out) {
    for (Cut& cut : cuts_) {
        if (cut.command || context.now < cut.due) continue;
        const AgreedMember target{.id = cut.target, .name = cut.node};
        if (!cut.is_doubted)
            cut.command = out.run(DeviceCommand::Action::status, cut.device, target);
        else if (out.confirm(context))
            cut.command = out.run(DeviceCommand::Action::off, cut.device, target);
    }
}

void StandingCuts::take(const CommandResult& result, Instant now, StepWriter& out) {
    using Outcome = CommandResult::Outcome;
    Cut* cut = find_in(cuts_, [&](const Cut& each) { return each.command == result.id; });
    if (cut == nullptr) return;
    cut->command.reset();
    const bool stands = result.outcome == Outcome::is_off;
    if (cut->is_doubted && !stands)
        report(*cut, result.outcome == Outcome::switched, result.why, out);
    cut->is_doubted = !cut->is_doubted && !stands;
    cut->due = cut->is_doubted ? now : now + check_interval;
}

void StandingCuts::attempt_begun(const agreement::FenceRequest& command) {
    for (Cut& cut : cuts_) {
        if (cut.target == command.target && cut.device == command.device) cut.attempt = command.id;
    }
}

void StandingCuts::attempt_ended(const agreement::FenceResult& result, StepWriter& out) {
    Cut* cut = find_in(cuts_, [&](const Cut& each) { return each.attempt == result.id; });
    if (cut == nullptr) return;
    cut->attempt.reset();
    if (!result.was_off) report(*cut, result.result == FenceStatus::done, result.why, out);
}

void StandingCuts::report(const Cut& cut, bool is_cut_again, const std::string& why,
                          StepWriter& out) {
    const std::string& device = cut.device.name;
    if (is_cut_again)
        return out.alert(
            {cut.node, "cut", "cut-again",
             fmt::format("{} had restored its storage access, and has fenced it again", device)});
    out.alert({cut.node, "cut", "lifted",
               fmt::format("{} may have restored its storage access, and failed to fence it "
                           "again: {}",
                           device, why)});
}

Instant StandingCuts::next_deadline() const {
    Instant next = never;
    for (const Cut& cut : cuts_) {
        if (!cut.command) next = std::min(next, cut.due);
    }
    return next;
}

}  // namespace inquest::fencing

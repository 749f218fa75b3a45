#include "tests/sim/judges/move_budget_judge.hpp"

#include "tests/sim/judges/steady_hosts.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {

using namespace std::chrono_literals;

void MoveBudgetJudge::happened(const World&, const Event& event) {
    has_clock_stepped_ = has_clock_stepped_ || event.verb == Verb::clock_step;
}

/// The ledger records a failure when the owner reports one, and when the target is lost.
void MoveBudgetJudge::note_failures(const ClusterState& state) {
    for (const GuardedVm& vm : state.vms.list) {
        if (!vm.failed_move || moves_[vm.uuid].empty()) continue;
        Move& last = moves_[vm.uuid].back();
        if (last.epoch == vm.epoch && last.order.to == vm.failed_move->to) last.has_failed = true;
    }
}

void MoveBudgetJudge::agreed(const World& world, std::size_t host,
                             const agreement::Action& action) {
    if (world.vms() == 0) return;
    for (const ClusterEntry& entry : decided_entries(world, host, action)) {
        if (const auto* ordered = std::get_if<VmMoveOrdered>(&entry.body))
            decided_[ordered->uuid] = world.now();
    }
    const auto* applied = std::get_if<agreement::Applied>(&action);
    if (applied == nullptr || applied->index <= entry_seen_) return;
    entry_seen_ = applied->index;
    if (applied->outcome != EntryRefusal::none) return;
    note_failures(world.host(host).scribe().agreement().state());
    if (const auto* set = std::get_if<ArmedSet>(&applied->entry.body))
        is_armed_ = set->armed == Armed::yes;
    const auto* ordered = std::get_if<VmMoveOrdered>(&applied->entry.body);
    if (ordered == nullptr) return;
    const Move move{ordered->move, decided_[ordered->uuid], ordered->epoch};
    const std::string why = objection(moves_[ordered->uuid], move);
    moves_[ordered->uuid].push_back(move);
    if (!why.empty())
        findings_.note({world.now(), "move-budget",
                        fmt::format("the cluster moves {} ({}), although {}",
                                    vm_name(ordered->uuid), word(move.order.cause), why)});
}

/// Each time is a tenth and a second shorter than the manual's, for the clocks of two coordinators.
std::string MoveBudgetJudge::objection(const std::vector<Move>& earlier, const Move& move) const {
    if (!is_armed_) return "it is disarmed";
    if (has_clock_stepped_) return "";
    const auto is_within = [&](const Move& old, Duration window) {
        return move.when - old.when < window * 9 / 10 - 1s;
    };
    const MoveCause cause = move.order.cause;
    const bool is_wish = cause == MoveCause::failback || cause == MoveCause::affinity;
    const Move* last = nullptr;
    int in_this_hour = 0;
    for (const Move& old : earlier) {
        if (is_wish && old.order.from == move.order.to && is_within(old, 10min))
            return "it has moved the VM away from that node within ten minutes";
        if (old.order.cause != cause) continue;
        in_this_hour += is_within(old, 1h) && (is_wish || !old.has_failed) ? 1 : 0;
        last = &old;
    }
    // A VM without its disks has nothing to lose by another move.
    if (in_this_hour >= 3 && cause != MoveCause::storage)
        return "the VM has had three such moves within an hour";
    const bool repeats = last != nullptr && last->order.from == move.order.from;
    return repeats && is_within(*last, 30s) ? "the last such move was less than 30 s ago" : "";
}

}  // namespace inquest::sim

#include "heartbeat/cli/text/move_text.hpp"

#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli {
namespace {

using Stage = MoveState::Stage;

/// The room with the most free memory among those that the VM fits and `is_wanted` accepts.
template <typename IsWanted>
std::string roomiest(const api::Vms& vms, const api::Vm& vm, IsWanted is_wanted) {
    std::string best;
    std::int64_t most = -1;
    for (const api::Room& room : vms.rooms) {
        const std::string& node = room.node;
        const std::int64_t free = room.memory_free_mib;
        if (free <= most || !is_wanted(node) || std::ranges::count(vm.fits, node) == 0) continue;
        best = node;
        most = free;
    }
    return best;
}

void add_move(Json& list, const api::Vm& vm, const std::string& to) {
    const auto has_target = [](const Json& move) { return !text_of(move, "to").empty(); };
    if (!to.empty() && std::any_of(list.begin(), list.end(), has_target)) return;
    list.push_back(
        {{"uuid", vm.uuid}, {"vm", vm.name}, {"from", vm.owner.value_or("")}, {"to", to}});
}

MoveState of_failure(const api::MoveFailure& failure) {
    const bool needs_restart = failure.cause == FailedMove::Cause::needs_restart;
    return {needs_restart ? Stage::needs_restart : Stage::failed, failure.why};
}

}  // namespace

std::vector<Move> moves_of(const Json& list) {
    std::vector<Move> moves;
    for (const Json& one : list)
        moves.push_back({text_of(one, "uuid"), text_of(one, "vm"), text_of(one, "from"),
                         text_of(one, "to"), text_of(one, "restart_reason"),
                         flag_of(one, "under_way"), flag_of(one, "stays_for_uplink"),
                         flag_of(one, "was_cancelled")});
    return moves;
}

Json drain_by_fits(const api::Vms& vms, const std::string& node,
                   const std::set<std::string>& staying) {
    Json away = Json::array(), back = Json::array();
    for (const api::Vm& vm : vms.vms) {
        const std::string owner = vm.owner.value_or("");
        if (vm.wanted != TargetRole::running || owner.empty()) continue;
        const bool leaves = owner == node;
        if (!leaves && vm.home != node) continue;
        const auto is_wanted = [&](const std::string& to) {
            return !staying.contains(vm.uuid) && (leaves ? to != node : to == node);
        };
        add_move(leaves ? away : back, vm, roomiest(vms, vm, is_wanted));
    }
    return {{"drain", away}, {"return", back}};
}

MoveState move_state(const api::Vm& vm, const Move& move) {
    const std::string owner = vm.owner.value_or(""), target = vm.moving_to.value_or("");
    if (vm.wanted == TargetRole::stopped)
        return vm.state == api::VmState::stopped
                   ? MoveState{Stage::elsewhere, "it was stopped meanwhile"}
                   : MoveState{Stage::waiting, move.vm + " to end"};
    if (vm.failed_move && owner != move.to) return of_failure(*vm.failed_move);
    if (owner == move.to && vm.state == api::VmState::running) return {Stage::arrived};
    if (owner == move.to && vm.state == api::VmState::paused) return {Stage::paused};
    const bool migrates =
        vm.reason == wire::VmReason::migrating || vm.reason == wire::VmReason::switchover;
    if (target == move.to && migrates) return {Stage::migrating, vm.why};
    if (target == move.to && vm.co_owner == move.to) return {Stage::migrating};
    // An inquestd before 0.4 does not say whether a move is under way.
    const bool has_ended = vm.reports_moves && target != move.to;
    if (!owner.empty() && owner != move.to &&
        (vm.state == api::VmState::running || vm.state == api::VmState::paused)) {
        if (owner != move.from) return {Stage::elsewhere, "it runs on " + owner + " instead"};
        if (has_ended) return {Stage::failed, "the move was withdrawn, or its target was lost"};
    }
    return {Stage::waiting, vm_blocker(vm, {Awaited::State::runs, move.to}).value_or(move.vm)};
}

bool move_could_power_off(const api::Vm& vm, const api::Status& status) {
    if (!vm.owner || vm.wanted != TargetRole::running) return false;
    const api::Peer* owner = find_peer(status, *vm.owner);
    const bool is_condemned = owner != nullptr && owner->condemned && !owner->condemned->held;
    if (is_condemned && status.armed && !owner->maintenance) return false;
    using enum api::VmState;
    return vm.state == paused || vm.state == starting || vm.state == unknown;
}

NextTry next_try(const Move& planned, const std::set<std::string>& tried) {
    if (planned.to.empty() || planned.is_under_way || planned.was_cancelled) return NextTry::none;
    return planned.restart_reason.empty() && !tried.contains(planned.to) ? NextTry::migration
                                                                         : NextTry::restart_only;
}

std::string vote_warning(const Json& ledger, const std::string& node) {
    int voters = 0, left = 0;
    bool is_present = false;
    std::vector<std::string> absent;
    for (const Json& member : list_of(ledger, "members")) {
        if (!flag_of(member, "votes")) continue;
        ++voters;
        const std::string name = text_of(member, "name");
        if (name == node)
            is_present = flag_of(member, "reached");
        else if (!flag_of(member, "reached"))
            absent.push_back(name + " is not reached");
        else if (flag_of(member, "maintenance"))
            absent.push_back(name + " is in maintenance");
        else
            ++left;
    }
    if (!is_present || voters == 1 || has_quorum(left, voters)) return "";
    return fmt::format(
        "the cluster needs the vote of {0}{1}. If {0} goes down, the other nodes may have no "
        "quorum, and then stop their guarded VMs",
        node, absent.empty() ? "" : ", because " + join(absent, " and "));
}

}  // namespace inquest::cli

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
std::string roomiest(const Json& vms, const Json& vm, IsWanted is_wanted) {
    const Json& fits = list_of(vm, "fits");
    std::string best;
    std::int64_t most = -1;
    for (const Json& room : list_of(vms, "rooms")) {
        const std::string node = text_of(room, "node");
        const std::int64_t free = number_of(room, "memory_free_mib").value_or(0);
        if (free <= most || !is_wanted(node) || std::count(fits.begin(), fits.end(), node) == 0)
            continue;
        best = node;
        most = free;
    }
    return best;
}

void add_move(Json& list, const Json& vm, const std::string& to) {
    const auto has_target = [](const Json& move) { return !text_of(move, "to").empty(); };
    if (!to.empty() && std::any_of(list.begin(), list.end(), has_target)) return;
    list.push_back({{"uuid", text_of(vm, "uuid")},
                    {"vm", text_of(vm, "name")},
                    {"from", text_of(vm, "owner")},
                    {"to", to}});
}

MoveState of_failure(const Json& failure) {
    const bool needs_restart = text_of(failure, "cause") == word(FailedMove::Cause::needs_restart);
    return {needs_restart ? Stage::needs_restart : Stage::failed, text_of(failure, "why")};
}

}  // namespace

std::vector<Move> moves_of(const Json& list) {
    std::vector<Move> moves;
    for (const Json& one : list)
        moves.push_back({text_of(one, "uuid"), text_of(one, "vm"), text_of(one, "from"),
                         text_of(one, "to"), text_of(one, "restart_reason"),
                         flag_of(one, "under_way")});
    return moves;
}

Json drain_by_fits(const Json& vms, const std::string& node) {
    Json away = Json::array(), back = Json::array();
    for (const Json& vm : list_of(vms, "vms")) {
        const std::string owner = text_of(vm, "owner");
        if (text_of(vm, "wanted") != "running" || owner.empty()) continue;
        if (owner == node)
            add_move(away, vm, roomiest(vms, vm, [&](const auto& to) { return to != node; }));
        else if (text_of(vm, "home") == node)
            add_move(back, vm, roomiest(vms, vm, [&](const auto& to) { return to == node; }));
    }
    return {{"drain", away}, {"return", back}};
}

MoveState move_state(const Json& vm, const Move& move) {
    const std::string owner = text_of(vm, "owner"), state = text_of(vm, "state");
    const std::string why = text_of(vm, "why"), target = text_of(vm, "moving_to");
    if (text_of(vm, "wanted") == "stopped")
        return state == "stopped" ? MoveState{Stage::elsewhere, "it was stopped meanwhile"}
                                  : MoveState{Stage::waiting, move.vm + " to end"};
    if (const Json& failure = object_of(vm, "failed_move"); !failure.empty() && owner != move.to)
        return of_failure(failure);
    if (owner == move.to && state == "running") return {Stage::arrived};
    if (owner == move.to && state == "paused") return {Stage::paused};
    if (target == move.to && wire::says_migrating(why)) return {Stage::migrating, why};
    if (target == move.to && text_of(vm, "co_owner") == move.to) return {Stage::migrating};
    // An inquestd before 0.4 does not say whether a move is under way.
    const bool has_ended = vm.contains("moving_to") && target != move.to;
    if (!owner.empty() && owner != move.to && (state == "running" || state == "paused")) {
        if (owner != move.from) return {Stage::elsewhere, "it runs on " + owner + " instead"};
        if (has_ended) return {Stage::failed, "the move was withdrawn, or its target was lost"};
    }
    return {Stage::waiting, vm_blocker(vm, {Awaited::State::runs, move.to}).value_or(move.vm)};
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

#include "heartbeat/cli/text/move_text.hpp"

#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <strings.h>

namespace inquest::cli {
namespace {

using Stage = MoveState::Stage;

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
    if (!owner.empty() && owner != move.to &&
        (vm.state == api::VmState::running || vm.state == api::VmState::paused)) {
        if (owner != move.from) return {Stage::elsewhere, "it runs on " + owner + " instead"};
        if (target != move.to)
            return {Stage::failed, "the move was withdrawn, or its target was lost"};
    }
    return {Stage::waiting, vm_blocker(vm, {Awaited::State::runs, move.to}).value_or(move.vm)};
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

std::vector<api::BriefVm> proxmox_guests_on(const Json& resources, const std::string& node) {
    std::vector<api::BriefVm> running;
    for (const Json& guest : resources) {
        const bool is_there = ::strcasecmp(text_of(guest, "node").c_str(), node.c_str()) == 0;
        const std::string status = text_of(guest, "status");
        if (is_there && status != "stopped" && status != "unknown")
            running.push_back(
                {.name = text_of(guest, "vmid"), .guest_name = text_of(guest, "name")});
    }
    return running;
}

std::string unguarded_warning(const api::Vms& reply, const std::string& node, std::int64_t count,
                              const std::vector<api::BriefVm>& running) {
    std::vector<std::string> names;
    for (const api::BriefVm& guest : running) {
        if (find_vm(reply, guest.name) == nullptr) names.push_back(clean(label(guest)));
    }
    count = std::max(count, std::ssize(names));
    return fmt::format(
        "{} unguarded {} running on {}: move or stop {} before you switch the node off", count,
        count == 1 ? "guest keeps" : "guests keep", node,
        std::ssize(names) == count ? listing(names)
        : count == 1               ? "it"
                                   : "them");
}

}  // namespace inquest::cli

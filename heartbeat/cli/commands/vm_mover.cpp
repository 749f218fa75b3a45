#include "heartbeat/cli/commands/vm_mover.hpp"

#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/commands/proxmox_buttons.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"
#include "vmguard/proxmox/config/guest_kind.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::cli {
namespace {

using Stage = MoveState::Stage;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds progress_interval{5};
/// A guard resumes an arrived VM well within this time. After it, a person has paused the VM.
constexpr std::chrono::seconds resume_time{10};

bool is_paused_by_hand(const api::Vm& vm) {
    return vm.state == api::VmState::paused && vm.reason != wire::VmReason::switchover;
}

/// True if this command has asked for the move, and the VM has stayed.
bool is_own_failure(const EndedMove& ended) {
    return !ended.move.is_under_way &&
           (ended.state.stage == Stage::failed || ended.state.stage == Stage::needs_restart);
}

bool forbids_restart(const Command& command, const std::string& reason) {
    const bool is_container = reason.ends_with(proxmox::container_kind.restart_reason);
    if (is_container) return command.vm.live && !command.vm.restart_containers;
    return command.vm.live || (!command.vm.restart && !can_ask());
}

std::vector<EndedMove> once_unlocked(const Command& command, std::vector<EndedMove> ended) {
    for (const EndedMove& one : ended) {
        if (one.state.stage == Stage::arrived && !command.vm.incoming)
            await_buttons_after_move(command, one.move.vm);
    }
    return ended;
}

}  // namespace

Mover::Mover(const Command& command) : command_(command) {}

bool Mover::may_restart(const Move& move) const {
    if (restartable_.contains(move.uuid)) return true;
    return command_.vm.restart && !tried_.contains(move.uuid);
}

bool Mover::confirm_restarts(const std::vector<Move>& moves) {
    std::set<std::string> named;
    for (const Move& move : moves) {
        if (move.restart_reason.empty() || restartable_.contains(move.uuid)) continue;
        if (forbids_restart(command_, move.restart_reason)) continue;
        say(fmt::format("only a restart can move {} to {}: {}\n", move.label, move.to,
                        move.restart_reason));
        named.insert(move.uuid);
    }
    if (named.empty()) return true;
    const char* question = named.size() == 1 ? "Shut it down, and start it there?"
                                             : "Shut them down, and start them there?";
    if (!command_.vm.restart && !may_go_on(question)) return false;
    restartable_.merge(named);
    return true;
}

bool Mover::confirm_restarts(const std::vector<Move>& moves, Waiting& waiting) {
    const Clock::time_point asked = Clock::now();
    const bool is_confirmed = confirm_restarts(moves);
    waiting.extend(Clock::now() - asked);
    return is_confirmed;
}

MoveState Mover::follow(Watched& watched, const api::Vms& vms, Waiting& waiting) const {
    const api::Vm* vm = vm_by_uuid(vms, watched.move.uuid);
    if (vm == nullptr) return {Stage::elsewhere, "it is no longer guarded"};
    watched.move.vm = vm->name;
    watched.move.label = api::label(*vm);
    MoveState state = move_state(*vm, watched.move);
    const Clock::time_point now = Clock::now();
    if (state.stage == Stage::paused) {
        if (!watched.paused_since) watched.paused_since = now;
        if (watched.was_paused || now - *watched.paused_since > resume_time)
            return {Stage::arrived};
        return {Stage::waiting, watched.move.vm + " to resume on " + watched.move.to};
    }
    if (vm->state == api::VmState::stopping && !command_.vm.has_timeout) {
        if (!watched.stopping_since) watched.stopping_since = now;
        if (now - *watched.stopping_since < vm->shutdown_time) waiting.renew();
    }
    if (state.stage != Stage::migrating) return state;
    // The guard aborts a migration that takes too long, so this wait ends.
    if (std::exchange(watched.progress, state.text) != state.text && !command_.vm.has_timeout)
        waiting.renew();
    // Without figures it is only an attempt, which may end in a restart.
    const bool has_figures = !state.text.empty() &&
                             state.text != "migrating to " + watched.move.to &&
                             state.text != "migrating to another node";
    if (has_figures && state.text != watched.printed && now >= watched.progress_due) {
        say(watched.move.label + ": " + state.text + "\n");
        watched.printed = state.text;
        watched.progress_due = now + progress_interval;
    }
    return {Stage::waiting, fmt::format("the migration of {} from {} to {}", watched.move.vm,
                                        watched.move.from, watched.move.to)};
}

Or<std::vector<EndedMove>> Mover::attempt(const std::vector<Move>& moves, Yields yields,
                                          const std::string& what, Waiting& waiting) const {
    const api::Vms before = ask_or_empty<api::Vms>(command_);
    std::vector<Watched> open;
    std::vector<EndedMove> ended;
    for (const Move& move : moves) {
        const api::Vm* vm = vm_by_uuid(before, move.uuid);
        open.push_back({move, vm != nullptr && is_paused_by_hand(*vm)});
        if (move.is_under_way) continue;
        const wire::VmTargetChange change{
            .vm = move.vm,
            .node = move.to,
            .from = yields == Yields::yes || command_.vm.incoming ? move.from : "",
            .is_live_only = !may_restart(move),
            .is_external = command_.vm.incoming,
            .discards_memory = command_.verb == Verb::vm_move && command_.vm.restart};
        const Or<Agreed> agreed = yields == Yields::no
                                      ? agree(command_, change, what, waiting)
                                      : agree(command_, change, what, waiting,
                                              {EntryRefusal::target_stopped,
                                               EntryRefusal::not_owner, EntryRefusal::moving});
        if (!agreed) return tl::unexpected(agreed.error());
        // Another command has decided about the VM first.
        if (agreed->refusal == EntryRefusal::moving) open.back().move.is_under_way = true;
    }
    for (;;) {
        // A daemon that restarts is waited for like anything else.
        const auto vms = ask<api::Vms>(command_);
        std::string blocker = vms ? "" : "an answer: " + vms.error().error.what;
        for (auto one = open.begin(); vms && one != open.end();) {
            MoveState state = follow(*one, *vms, waiting);
            const bool lasts = state.stage == Stage::waiting;
            if (lasts && blocker.empty()) blocker = state.text;
            if (!lasts) ended.push_back({one->move, std::move(state)});
            one = lasts ? std::next(one) : open.erase(one);
        }
        if (open.empty()) return once_unlocked(command_, std::move(ended));
        if (!waiting.goes_on(blocker))
            return tl::unexpected(
                waiting.ended(what,
                              "the move continues without this command; see `inquest explain " +
                                  shell_name(open.front().move.vm) + "`",
                              wire::Exit::failed));
    }
}

Or<std::vector<EndedMove>> Mover::run(const std::vector<Move>& moves, Yields yields,
                                      const std::string& what, Waiting& waiting) {
    return restart_rest(attempt(moves, yields, what, waiting), what, waiting);
}

std::optional<Move> Mover::next_migration(EndedMove& ended, const std::vector<Move>& plan) {
    auto& [move, state] = ended;
    const auto planned = std::ranges::find(plan, move.uuid, &Move::uuid);
    if (!is_own_failure(ended) || planned == plan.end()) return std::nullopt;
    const NextTry next = next_try(*planned, tried_[move.uuid]);
    const bool is_new_restart = next == NextTry::restart_only && may_restart(move) &&
                                !tried_[move.uuid].contains(planned->to);
    if (next == NextTry::migration || is_new_restart) {
        say(fmt::format("{} did not reach {} ({}); trying {}\n", move.label, move.to, state.text,
                        planned->to));
        return *planned;
    }
    if (next == NextTry::none || may_restart(move)) return std::nullopt;
    if (command_.vm.restart) state.stage = Stage::needs_restart;
    if (state.stage == Stage::needs_restart) move.to = planned->to;
    return std::nullopt;
}

Or<std::vector<EndedMove>> Mover::run(std::vector<Move> moves, const Planner& plan,
                                      const std::string& what, Waiting& waiting) {
    std::vector<EndedMove> settled;
    while (!moves.empty()) {
        for (const Move& move : moves) tried_[move.uuid].insert(move.to);
        auto ended = attempt(std::exchange(moves, {}), Yields::yes, what, waiting);
        if (!ended) return ended;
        // A script's --timeout allows for one migration, so a failed one must not use it up.
        if (std::ranges::any_of(*ended, is_own_failure)) waiting.renew();
        const std::vector<Move> planned = plan();
        for (EndedMove& one : *ended) {
            if (const auto next = next_migration(one, planned))
                moves.push_back(*next);
            else
                settled.push_back(std::move(one));
        }
    }
    tried_.clear();
    return restart_rest(std::move(settled), what, waiting);
}

Or<std::vector<EndedMove>> Mover::restart_rest(Or<std::vector<EndedMove>> ended,
                                               const std::string& what, Waiting& waiting) {
    if (!ended) return ended;
    const auto wants_restart = [this](const EndedMove& one) {
        return one.state.stage == Stage::needs_restart && !one.move.is_under_way &&
               !forbids_restart(command_, one.state.text);
    };
    std::vector<Move> again;
    for (const EndedMove& one : *ended) {
        if (!wants_restart(one)) continue;
        again.push_back(one.move);
        again.back().restart_reason = one.state.text;
    }
    if (again.empty() || !confirm_restarts(again, waiting)) return ended;
    if (!command_.vm.has_timeout) waiting.renew();
    Or<std::vector<EndedMove>> restarted = attempt(again, Yields::yes, what, waiting);
    std::erase_if(*ended, wants_restart);
    if (restarted) restarted->insert(restarted->end(), ended->begin(), ended->end());
    return restarted;
}

wire::ErrorReply restart_declined(const std::string& what) {
    return {{what, "a restart was declined",
             "make live migration possible (docs/reference/placement.md), or add --restart at a "
             "better time"},
            wire::Exit::failed};
}

}  // namespace inquest::cli

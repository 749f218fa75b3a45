#include "heartbeat/cli/commands/vm_drain.hpp"

#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/liveness.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace inquest::cli {
namespace {

/// A node's room is unknown for a moment after a restart or a change of the coordinator.
constexpr const char* room_awaited = "15s";
constexpr const char* no_uplink_there =
    " (it would lose its uplink; only `inquest vm move` allows that)";

std::vector<Move> labelled_moves(const Command& command, const Json& list) {
    std::vector<Move> moves = moves_of(list);
    if (moves.empty()) return moves;
    const auto vms = ask_or_empty<api::Vms>(command);
    for (Move& move : moves) move.label = vm_label(vms, move.vm);
    return moves;
}

std::string remedy_for_stayers(const Command& command, const std::string& node) {
    const auto status = ask_or_empty<api::Status>(command);
    const api::Peer* peer = find_peer(status, node);
    if (peer == nullptr ? status.node == node && status.condemned : peer->condemned.has_value())
        return node + " is condemned; `inquest health` says when its VMs restart elsewhere";
    return "`inquest explain VM` says why; then run the command again, or `inquest vm stop VM`";
}

std::vector<Move> planned(const Command& command, const Json& plan, Drain::Way way) {
    return labelled_moves(command, list_of(plan, way == Drain::Way::away ? "drain" : "return"));
}

}  // namespace

Drain::Drain(const Command& command, std::string node)
    : command_(command), node_(std::move(node)), mover_(command) {}

Or<Json> Drain::plan() const { return ask(command_, {.verb = wire::Verb::drain, .node = node_}); }

std::vector<Move> Drain::next_moves() const {
    const Json reply = plan().value_or(Json::object());
    std::vector<Move> moves = labelled_moves(command_, list_of(reply, "retry"));
    const Liveness liveness(command_);
    std::erase_if(moves, [&](const Move& move) { return liveness.is_silent(move.to); });
    return moves;
}

std::optional<wire::ErrorReply> Drain::confirm(Way way, const std::string& what) {
    // The change of the maintenance mode reports an unknown node or a missing daemon.
    const Json moves = plan().value_or(Json::object());
    if (mover_.confirm_restarts(planned(command_, moves, way))) return std::nullopt;
    wire::ErrorReply refusal = restart_declined(what);
    refusal.error.remedy = "nothing is changed; --live moves only the VMs that can migrate";
    return refusal;
}

std::optional<wire::ErrorReply> Drain::carry_out(Way way, std::vector<Move> moves,
                                                 const std::string& what, Stayers& stayers,
                                                 Waiting& waiting) {
    if (!mover_.confirm_restarts(moves, waiting)) {
        for (const Move& move : moves) {
            if (!move.restart_reason.empty())
                stayers[move.uuid] = move.label + " (a restart was declined)";
        }
        std::erase_if(moves, [&](const Move& move) { return stayers.contains(move.uuid); });
    }
    const Mover::Planner planner = [this] { return next_moves(); };
    const auto ended = way == Way::back ? mover_.run(moves, Mover::Yields::yes, what, waiting)
                                        : mover_.run(moves, planner, what, waiting);
    if (!ended) return ended.error();
    const auto vms = ask_or_empty<api::Vms>(command_);
    Liveness liveness(command_);
    for (const auto& [move, state] : *ended) {
        const api::Vm* vm = vm_by_uuid(vms, move.uuid);
        const bool has_left =
            state.stage == MoveState::Stage::arrived || state.stage == MoveState::Stage::elsewhere;
        const std::string last = vm == nullptr ? "" : vm->last_stop;
        if (has_left && !last.empty()) say("warning: " + move.label + ": " + last + "\n");
        // The drain plans again after another command's move has failed, or its target is lost.
        if (state.stage != MoveState::Stage::arrived && !move.is_under_way &&
            !liveness.turns_out_silent(move.to))
            stayers[move.uuid] = move.label + " (" + state.text +
                                 (state.stage == MoveState::Stage::needs_restart
                                      ? "; --restart moves it by a restart)"
                                      : ")");
    }
    return std::nullopt;
}

wire::Exit Drain::conclude_return(const std::set<std::string>& due, const Stayers& stayers,
                                  const std::string& what, MayStay may_stay) const {
    if (due.empty()) return wire::Exit::healthy;
    const auto vms = ask<api::Vms>(command_);
    if (!vms) return refused(vms.error());
    std::vector<std::string> staying, commands;
    for (const api::Vm& vm : vms->vms) {
        const std::string owner = vm.owner.value_or("");
        if (!due.contains(vm.uuid) || owner == node_ || vm.wanted == TargetRole::stopped) continue;
        staying.push_back((stayers.contains(vm.uuid) ? stayers.at(vm.uuid) : api::label(vm)) +
                          " could not move now" + (owner.empty() ? "" : " and stays on " + owner));
        commands.push_back("`inquest vm move " + shell_name(vm.name) + " " + node_ + "`");
    }
    const std::string remedy = "`inquest explain VM` says why; then run " + join(commands, ", ");
    if (staying.empty())
        say(node_ + " has its VMs back\n");
    else if (may_stay == MayStay::all)
        say("warning: " + what + ": " + join(staying, ", ") + "; " + remedy + "\n");
    else
        return refused(what, join(staying, ", "), remedy, wire::Exit::degraded);
    return wire::Exit::healthy;
}

wire::Exit Drain::run(Way way, Waiting& waiting, MayStay may_stay) {
    const std::string what = node_ + (way == Way::away ? " has not handed over all its VMs"
                                                       : " has not got back all its VMs");
    Stayers stayers;
    std::set<std::string> due;
    bool has_moved = false;
    Waiting patience(room_awaited);
    for (;;) {
        const Or<Json> reply = plan();
        if (!reply) return refused(reply.error());
        // The plan rests on the nodes' reports, which outlive a node by some seconds.
        const Liveness liveness(command_);
        std::vector<Move> moves;
        std::vector<std::string> staying, unplaced;
        Stayers reasons = stayers;
        for (const Move& move : planned(command_, *reply, way)) {
            due.insert(move.uuid);
            reasons.emplace(move.uuid, move.label + (move.stays_for_uplink ? no_uplink_there : ""));
            if (stayers.contains(move.uuid))
                staying.push_back(reasons[move.uuid]);
            else if (move.to.empty() || (liveness.is_silent(move.to) && !move.is_under_way))
                unplaced.push_back(reasons[move.uuid]);
            else
                moves.push_back(move);
        }
        if (!moves.empty()) {
            if (const auto refusal = carry_out(way, moves, what, stayers, waiting))
                return refused(*refusal);
            has_moved = true;
            patience.renew();
            if (waiting.goes_on("the next moves")) continue;
            return refused(waiting.ended(what, "see `inquest vm list`", wire::Exit::failed));
        }
        if (const Json& arriving = list_of(*reply, "arriving");
            way == Way::away && !arriving.empty()) {
            if (waiting.goes_on("VMs that are on their way to " + node_)) continue;
            return refused(waiting.ended(what, "see `inquest vm list`", wire::Exit::failed));
        }
        const bool is_patient =
            patience.left() > Duration::zero() && waiting.left() > patience.left();
        if (!unplaced.empty() && is_patient &&
            waiting.goes_on("a node that can take " + unplaced.front()))
            continue;
        if (way == Way::back) return conclude_return(due, reasons, what, may_stay);
        staying.insert(staying.begin(), unplaced.begin(), unplaced.end());
        if (has_moved && staying.empty() && liveness.is_silent(node_))
            return refused(node_ + " was lost during the drain",
                           "any VM that was still there has lost its memory",
                           "see `inquest vm list`", wire::Exit::degraded);
        if (staying.empty() && has_moved) say(node_ + " has handed over its VMs\n");
        if (staying.empty()) return wire::Exit::healthy;
        const bool is_lost = has_moved && liveness.is_silent(node_);
        return refused(is_lost ? node_ + " was lost during the drain" : what,
                       join(staying, ", ") + " could not move now",
                       remedy_for_stayers(command_, node_), wire::Exit::degraded);
    }
}

}  // namespace inquest::cli

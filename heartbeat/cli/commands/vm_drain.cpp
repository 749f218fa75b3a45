#include "heartbeat/cli/commands/vm_drain.hpp"

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/liveness.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <map>
#include <utility>

namespace inquest::cli {
namespace {

/// A node's room is unknown for a moment after a restart or a change of the coordinator.
constexpr const char* room_awaited = "15s";

std::vector<Move> planned(const Json& plan, Drain::Way way) {
    return moves_of(list_of(plan, way == Drain::Way::away ? "drain" : "return"));
}

}  // namespace

Drain::Drain(const Command& command, std::string node)
    : command_(command), node_(std::move(node)), mover_(command) {}

/// `inquest upgrade --no-install` empties a node whose inquestd is still of an older release.
Or<Json> Drain::plan() const {
    Or<Json> reply = ask(command_, {.verb = wire::Verb::drain, .node = node_});
    if (reply || !wire::is_unknown_verb(reply.error().error)) return reply;
    return ask(command_, {.verb = wire::Verb::vms}).map([&](const Json& vms) {
        return drain_by_fits(vms, node_);
    });
}

std::optional<wire::ErrorReply> Drain::confirm(Way way, const std::string& what) {
    if (auto refusal = mover_.check_flags(what)) return refusal;
    // The change of the maintenance mode reports an unknown node or a missing daemon.
    const Json moves = plan().value_or(Json::object());
    if (mover_.confirm_restarts(planned(moves, way))) return std::nullopt;
    wire::ErrorReply refusal = restart_declined(what);
    refusal.error.remedy = "nothing is changed; --live moves only the VMs that can migrate";
    return refusal;
}

std::optional<wire::ErrorReply> Drain::carry_out(std::vector<Move> moves, const std::string& what,
                                                 Stayers& stayers, Waiting& waiting) {
    if (!mover_.confirm_restarts(moves, waiting)) {
        for (const Move& move : moves) {
            if (!move.restart_reason.empty())
                stayers[move.uuid] = move.vm + " (a restart was declined)";
        }
        std::erase_if(moves, [&](const Move& move) { return stayers.contains(move.uuid); });
    }
    const auto ended = mover_.run(moves, Mover::Yields::yes, what, waiting);
    if (!ended) return ended.error();
    const Json vms = ask(command_, {.verb = wire::Verb::vms}).value_or(Json::object());
    Liveness liveness(command_);
    for (const auto& [move, state] : *ended) {
        const Json* vm = vm_by_uuid(vms, move.uuid);
        const bool has_left =
            state.stage == MoveState::Stage::arrived || state.stage == MoveState::Stage::elsewhere;
        const std::string last = vm == nullptr ? "" : text_of(*vm, "last_stop");
        if (has_left && !last.empty()) say("warning: " + move.vm + ": " + last + "\n");
        // The drain plans again after another command's move has failed, or its target is lost.
        if (state.stage != MoveState::Stage::arrived && !move.is_under_way &&
            !liveness.turns_out_silent(move.to))
            stayers[move.uuid] = move.vm + " (" + state.text + ")";
    }
    return std::nullopt;
}

wire::Exit Drain::run(Way way, Waiting& waiting) {
    const std::string what = node_ + (way == Way::away ? " has not handed over all its VMs"
                                                       : " has not got back all its VMs");
    Stayers stayers;
    bool has_moved = false;
    Waiting patience(room_awaited);
    for (;;) {
        const Or<Json> reply = plan();
        if (!reply) return refused(reply.error());
        // The plan rests on the nodes' reports, which outlive a node by some seconds.
        const Liveness liveness(command_);
        std::vector<Move> moves;
        std::vector<std::string> staying, unplaced;
        for (const Move& move : planned(*reply, way)) {
            if (stayers.contains(move.uuid))
                staying.push_back(stayers[move.uuid]);
            else if (move.to.empty() || (liveness.is_silent(move.to) && !move.is_under_way))
                unplaced.push_back(move.vm);
            else
                moves.push_back(move);
        }
        if (!moves.empty()) {
            if (const auto refusal = carry_out(std::move(moves), what, stayers, waiting))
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
        staying.insert(staying.begin(), unplaced.begin(), unplaced.end());
        if (has_moved && way == Way::away && liveness.is_silent(node_))
            say("warning: " + node_ + " was lost during the drain. The VMs that were still there " +
                "restart: see `inquest vm list`\n");
        else if (staying.empty() && has_moved)
            say(node_ + (way == Way::away ? " has handed over its VMs\n" : " has its VMs back\n"));
        if (staying.empty()) return wire::Exit::healthy;
        return refused(
            what, join(staying, ", ") + " could not move now",
            "`inquest explain VM` says why; then run the command again, or `inquest vm stop VM`",
            wire::Exit::degraded);
    }
}

}  // namespace inquest::cli

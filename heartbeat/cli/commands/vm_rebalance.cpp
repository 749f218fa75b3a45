// inquest vm rebalance: shows the live moves that inquestd has planned, and makes them if asked to.
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/vm_mover.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/cli/text/vm_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

constexpr const char* not_rebalanced = "the VMs are not rebalanced";

std::string moves_text(const api::Vms& reply) {
    if (reply.rebalance.empty())
        return "Nothing to move: the memory is even, or no live move that placement allows would "
               "help.\n";
    std::vector<Column> all{{"vm"}, {"from"}, {"to"}, {"memory in use before"}};
    for (const api::PlannedMove& move : reply.rebalance) {
        all[0].cells.push_back(vm_label(reply, move.vm));
        all[1].cells.push_back(move.from);
        all[2].cells.push_back(move.to);
        all[3].cells.push_back(fmt::format("{} % and {} %", move.from_percent, move.to_percent));
    }
    return table(screen_here(), all);
}

std::string moves_json(const Command& command, const api::Vms& reply) {
    Json moves = Json::array();
    for (const api::PlannedMove& move : reply.rebalance)
        moves.push_back({{"vm", move.vm}, {"from", move.from}, {"to", move.to}});
    return line({{"for_real", command.life.for_real}, {"moves", moves}}) + "\n";
}

std::optional<wire::ErrorReply> make_move(Command command, const api::PlannedMove& planned) {
    const auto reply = ask<api::Vms>(command);
    if (!reply) return reply.error();
    const Move move{.uuid = planned.uuid,
                    .vm = planned.vm,
                    .from = planned.from,
                    .to = planned.to,
                    .label = vm_label(*reply, planned.vm)};
    const auto failure = [&](const std::string& why) {
        return wire::ErrorReply{
            {not_rebalanced, move.label + " has not moved to " + move.to + " (" + why + ")",
             "see `inquest explain " + shell_name(move.vm) + "`, and run the command again"},
            wire::Exit::failed};
    };
    // The earlier moves may have taken long, and the cluster lets a person give up an uplink.
    const api::Vm* vm = vm_by_uuid(*reply, move.uuid);
    if (vm != nullptr && std::ranges::count(vm->unsound, move.to) > 0)
        return failure("that node has lost an uplink or a storage");
    command.vm.live = true;
    Waiting waiting(command.vm.timeout);
    const auto ended = Mover(command).run({move}, Mover::Yields::yes, not_rebalanced, waiting);
    if (!ended) return ended.error();
    const MoveState& state = ended->front().state;
    if (state.stage != MoveState::Stage::arrived) return failure(state.text);
    say(move.label + " has moved to " + move.to + "\n");
    return std::nullopt;
}

}  // namespace

wire::Exit run_vm_rebalance(const Command& command) {
    Waiting waiting(command.vm.timeout);
    if (command.life.for_real) {
        if (const auto behind = catch_up(command, not_rebalanced, waiting)) return refused(*behind);
    }
    const auto reply = ask<api::Vms>(command);
    if (!reply) return refused(reply.error());
    for (const api::Vm& vm : reply->vms) {
        if (vm.moving_to)
            return refused("no move is planned", label(vm) + " is moving to " + *vm.moving_to,
                           "run the command again when that move has ended");
    }
    if (!command.json) print(moves_text(*reply));
    if (command.life.for_real) {
        // Each move counts on the room that the earlier ones have made.
        for (const api::PlannedMove& move : reply->rebalance) {
            if (const auto failure = make_move(command, move)) return refused(*failure);
        }
    } else if (!reply->rebalance.empty()) {
        say("Nothing was changed. To do it: inquest vm rebalance --for-real\n");
    }
    if (command.json) print(moves_json(command, *reply));
    return wire::Exit::healthy;
}

}  // namespace inquest::cli

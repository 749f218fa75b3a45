// A change of a detour as an event, alike in the daemon and the simulator.
#pragma once

#include "heartbeat/core/detector/detour_rule.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <optional>

namespace inquest {

/// `from` and `to` name the path that carries the traffic, or are `none`.
inline Transition transition_of(const DetourChange& change, const Roster& roster, Instant now) {
    const auto name = [&](std::optional<PathId> over) {
        return over ? roster.path_name(over->value) : "none";
    };
    return {.kind = Transition::Kind::detour,
            .when = now,
            .observer = roster.name(roster.self()),
            .peer = roster.name(roster.index_of(change.peer).value_or(roster.self())),
            .path = roster.path_name(change.path.value),
            .from = name(change.from),
            .to = name(change.to),
            .reason = change.reason};
}

}  // namespace inquest

// A change of state for the administrator: one log line, one event, and one line of expect.log.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest {

struct Transition {
    enum class Kind : std::uint8_t {
        path,                    ///< a path's state, as this node sees it
        verdict,                 ///< the verdict on a peer, or on this node itself
        stall,                   ///< this node woke late, or is well again
        member,                  ///< a peer's incarnation or session, a refused old one
        would_have_failed_over,  ///< what an armed cluster would have done
        calls_for_condemnation,  ///< an armed cluster's observer has seen enough
        coordinator,             ///< who leads the ledger, as this node knows it
        agreed,                  ///< an entry of the ledger was applied
        lease,                   ///< this node's own: `none`, `granted` or `ended`
        watchdog,                ///< this node's own: `fed` or `starved`
        space,          ///< free space on the disk of this node's ledger: `enough` or `low`
        configuration,  ///< this node follows other files; `peer` is this node itself
        fencing,        ///< whether devices could switch the peer off
        leg,            ///< of a bond below paths of this node: `good`, `broken`, ...
        flapping,       ///< a path or leg goes up and down all the time, or is calm again
        final_log,      ///< one of a hung peer's last log lines, read from its memory
        vm,             ///< a finding about a guarded VM begins or ends on `peer`
        detour,         ///< the path that carries this node's traffic on `path` to the peer
    };

    Kind kind = Kind::verdict;
    Instant when;
    std::string observer;  ///< node names and path names, as configured
    std::string peer;
    std::string path;  ///< of `path`, `leg` (all that go over its bond), `flapping`, `detour`
    std::string from;  ///< words of docs/internals/verdicts.md
    std::string to;
    std::string facts;   ///< key=value, for machines; may be empty
    std::string reason;  ///< for display; may be empty
};

constexpr std::string_view word(Transition::Kind kind) {
    switch (kind) {
        case Transition::Kind::path: return "path";
        case Transition::Kind::verdict: return "verdict";
        case Transition::Kind::stall: return "stall";
        case Transition::Kind::member: return "member";
        case Transition::Kind::would_have_failed_over: return "would-have-failed-over";
        case Transition::Kind::calls_for_condemnation: return "calls-for-condemnation";
        case Transition::Kind::coordinator: return "coordinator";
        case Transition::Kind::agreed: return "agreed";
        case Transition::Kind::lease: return "lease";
        case Transition::Kind::watchdog: return "watchdog";
        case Transition::Kind::space: return "space";
        case Transition::Kind::configuration: return "configuration";
        case Transition::Kind::fencing: return "fencing";
        case Transition::Kind::leg: return "leg";
        case Transition::Kind::flapping: return "flapping";
        case Transition::Kind::final_log: return "last-words";
        case Transition::Kind::vm: return "vm";
        case Transition::Kind::detour: return "detour";
    }
    return "?";
}

/// What `facts` has under a key; empty: nothing.
std::string_view fact(std::string_view facts, std::string_view key);

/// The log line: `peer=n2 verdict=suspect->lost reason="..."`. The daemon and the simulator print
/// it.
std::string log_line(const Transition& transition);

}  // namespace inquest

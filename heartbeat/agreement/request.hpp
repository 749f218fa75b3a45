// The status of a request. It travels from its node to the coordinator and into the log, and is
// handled when the state remembers it, with the same outcome on every member.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"

#include <cstdint>
#include <string_view>

namespace inquest::agreement {

/// What a request waits for.
enum class Blocker : std::uint8_t {
    none,             ///< it is in the log, or about to be: a majority must make it durable
    no_coordinator,   ///< too few voters reach each other, or an election goes on
    no_answer,        ///< the coordinator has not answered yet
    change_pending,   ///< a change of members must be settled first
    not_caught_up,    ///< a member must follow the log before it votes
    coordinator_new,  ///< the coordinator has committed nothing yet
    busy,             ///< too much is under way, or a disk is slow
    no_space,         ///< this node's disk is full
    members_behind,   ///< a joined member has not applied the last key change
    majority_away,    ///< too few of the voters that the change would leave are present
    outdated,         ///< this node's program is older than the cluster's level
    node_behind,      ///< this node must catch up, or its request could be a duplicate
};

constexpr std::string_view word(Blocker blocker) {
    switch (blocker) {
        case Blocker::none: return "commit";
        case Blocker::no_coordinator: return "no-coordinator";
        case Blocker::no_answer: return "no-answer";
        case Blocker::change_pending: return "change-pending";
        case Blocker::not_caught_up: return "not-caught-up";
        case Blocker::coordinator_new: return "coordinator-new";
        case Blocker::busy: return "busy";
        case Blocker::no_space: return "no-space";
        case Blocker::members_behind: return "members-behind";
        case Blocker::majority_away: return "majority-away";
        case Blocker::outdated: return "outdated";
        case Blocker::node_behind: return "node-behind";
    }
    return "?";
}
inline constexpr std::size_t blockers = word_count<Blocker>();

struct RequestStatus {
    enum class Stage : std::uint8_t {
        waiting,  ///< `blocker` says for what
        handled,  ///< `outcome` is final
        refused,  ///< nothing was written: a node's own report, or a malformed request
        expired,  ///< its outcome is unknown if it `was_sent`; otherwise it never takes effect
    };
    Stage stage = Stage::waiting;
    Blocker blocker = Blocker::no_coordinator;
    EntryRefusal outcome = EntryRefusal::none;
    std::uint64_t index = 0;  ///< of its entry, once handled
    bool was_sent = false;    ///< a coordinator has got a copy, and may have appended it

    friend bool operator==(const RequestStatus&, const RequestStatus&) = default;
};

/// After its deadline, a request that the coordinator delays has this long to be withdrawn.
inline constexpr Duration withdrawal_time{std::chrono::seconds(1)};

/// A node remembers so many of its requests, answered ones included.
inline constexpr std::size_t open_requests_max = 64;

}  // namespace inquest::agreement

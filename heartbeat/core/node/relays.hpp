// Decides which beats this node relays, and to which members.
//
// A member that hears n3 relays n3's beats to a member that does not. So every reachable node gets
// all views, and a cut between two nodes splits no matrix. Nothing is relayed while all members
// hear each other. To limit the traffic of a large cluster, only the first two members that could
// relay a beat do so. A beat takes several hops where necessary.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/core/detector/matrix.hpp"
#include "heartbeat/core/detector/roster.hpp"
#include "heartbeat/core/node/action.hpp"

#include <array>
#include <optional>
#include <vector>

namespace inquest {

class Relays {
 public:
    Relays(const Roster& roster, Duration interval);

    /// Keeps the newest beat of each member, whichever way it came.
    void heard(std::size_t sender, const Beat& beat, Instant arrived);
    /// Emits the relays that are due on `path`: each beat once, and at most one an interval.
    void send(std::size_t path, const Matrix& matrix, const Roster& roster, Instant now,
              Actions& out);

    /// Another configuration: what is known of members that stay is kept.
    void update_from(const PreviousIndexes& before);
    /// From now on each member's beat is relayed at most once in this time.
    void pace(Duration interval) { interval_ = interval; }

 private:
    struct Newest {
        bool present = false;
        Instant arrived{};
        Beat beat;
    };
    struct Passed {
        Session session;
        Sequence sequence;
        Incarnation incarnation;
        std::optional<Instant> when;
    };

    bool is_my_turn(std::size_t from, std::size_t to, const Matrix& matrix, const Roster& roster,
                    Instant now) const;
    bool already_passed(const Passed& passed, const Beat& beat, Instant now) const;

    Duration interval_;
    std::vector<Newest> newest_;
    std::vector<std::vector<Passed>> passed_;  ///< passed_[to][from]
};

}  // namespace inquest

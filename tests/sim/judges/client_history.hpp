// What was asked of the cluster and what came of it, and whether one order explains it (Herlihy,
// Wing, "Linearizability", 1990). The ledger's order is the only candidate, so it is simply
// checked:
//
//   handled    it has one outcome at one place, on every member, behind all that was answered
//   before
//              it was asked
//   refused    the rules gave that refusal at some moment between the question and the answer; a
//              person's request then never takes effect
//   withdrawn  it never takes effect
//   unknown    it takes effect at most once
//
// Nothing stands in the log that nobody asked for.
#pragma once

#include "heartbeat/agreement/agreement.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::sim {

class ClientHistory {
 public:
    /// Each appends to what is wrong.
    using Faults = std::vector<std::string>;

    /// Before anything else: the state that all members begin with.
    void begin(const ClusterState& founded) { state_ = founded; }
    bool has_begun() const { return state_.founded(); }

    void asked(const ClusterEntry& entry);
    void answered(const agreement::Answered& answer, Faults& faults);
    /// An entry had its turn on some member.
    void applied(const agreement::Applied& applied, Faults& faults);

    /// Requests whose askers know that they were done.
    std::uint64_t acknowledged() const { return acknowledged_; }

 private:
    struct Request {
        ClusterEntry entry;
        std::uint64_t floor = 0;  ///< the highest place that was answered when it was asked
        std::uint64_t index = 0;  ///< where it had its turn; 0: nowhere so far
        EntryRefusal outcome = EntryRefusal::none;
        std::set<EntryRefusal> possible{};  ///< what the rules have said of it since it was asked
        int askers = 0;                     ///< that have not been told that it is withdrawn
        bool is_void = false;               ///< an answer has said that it takes no effect
        bool acknowledged = false;
    };

    void note_possible(Request& request) const;
    void judge_handled(RequestId id, const agreement::RequestStatus& handling, Faults& faults);
    void judge_refusal(RequestId id, EntryRefusal refusal, Faults& faults) const;
    void judge_turn(const agreement::Applied& applied, Faults& faults);

    ClusterState state_;  ///< the newest that any member has
    std::map<RequestId, Request> requests_;
    std::set<RequestId> open_;  ///< without a turn so far
    std::uint64_t highest_ = 0;
    std::uint64_t acknowledged_ = 0;
};

}  // namespace inquest::sim

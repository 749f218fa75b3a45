// One call of Agreement::step, as its parts see it: they read the replica, propose entries and emit
// actions. A Step is valid only during that call.
#pragma once

#include "heartbeat/agreement/replica.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"

#include <utility>

namespace inquest::agreement {

class Step {
 public:
    Step(const Replica& replica, Actions& out) : replica_(replica), out_(out) {}
    Step(const Step&) = delete;
    Step& operator=(const Step&) = delete;

    const Replica& replica() const { return replica_; }
    const ClusterState& state() const { return replica_.state; }
    Instant now() const { return replica_.now; }

    /// Appends the entry to the log, or returns what it must wait for. It checks no rule.
    virtual Blocker propose(const ClusterEntry& entry) = 0;
    /// True while this leader has appended the request and not applied it.
    virtual bool is_in_flight(RequestId request) const = 0;

    /// Proposes an entry that the rules accept now. True if it is in the log.
    bool propose_if_valid(const ClusterEntry& entry) {
        return check(state(), entry) == EntryRefusal::none && propose(entry) == Blocker::none;
    }

    void emit(Action action) { out_.push_back(std::move(action)); }
    void send(MemberId to, const Request& request) {
        emit(SendMessage{to, Channel::request, encode(request)});
    }
    void reply(MemberId to, const Answer& answer) {
        emit(SendMessage{to, Channel::reply, encode(answer)});
    }

 protected:
    ~Step() = default;

 private:
    const Replica& replica_;
    Actions& out_;
};

}  // namespace inquest::agreement

// This node's own requests, from Ask to Answered. Each is sent to the current coordinator until the
// state shows its outcome or its deadline passes.
//
// The caller reports every applied entry and snapshot, and calls settle() at the end of each step.
// Every submitted request then gets exactly one Answered.
#pragma once

#include "heartbeat/agreement/admission.hpp"
#include "heartbeat/agreement/progress_reporter.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace inquest::agreement {

class Requests {
 public:
    /// False if it has answered the request at once. Otherwise the caller calls send_due().
    bool submit(Step& step, const Ask& ask);
    /// A coordinator admits its own requests directly.
    void send_due(const Admission& admission, ProgressReporter& reporter);
    void take(Step& step, MemberId from, const Reply& reply, ProgressReporter& reporter);
    /// Answers the requests that are applied or have expired.
    void settle(Step& step);

    /// These two return when the newest request that is now applied was submitted. The state
    /// includes every commit before that instant.
    std::optional<Instant> on_applied(const ClusterState& state, RequestId id);
    std::optional<Instant> on_snapshot(const Replica& replica, std::uint64_t applied_before);
    void on_new_coordinator(Instant now);

    Instant next_deadline() const;
    /// Nothing if neither this node nor the state remembers the request.
    std::optional<RequestStatus> status(const ClusterState& state, RequestId id) const;

 private:
    struct Open {
        ClusterEntry entry;
        Instant asked_at{};
        Instant deadline{};
        Instant next_try{};
        bool is_unanswered = false;               ///< the last copy has no reply yet
        std::optional<Blocker> withdrawn_for{};   ///< its blocker when its withdrawal began
        std::optional<HandledRequest> handled{};  ///< recorded as its entry was applied
        RequestStatus status;

        bool is_waiting() const { return status.stage == RequestStatus::Stage::waiting; }
    };

    bool make_room();
    static void send(Open& request, const Admission& admission, ProgressReporter& reporter);
    static void apply_reply(Step& step, Open& request, const Reply& reply,
                            ProgressReporter& reporter);
    static void expire(const Replica& replica, Open& request);

    std::map<RequestId, Open> open_;
};

}  // namespace inquest::agreement

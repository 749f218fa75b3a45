// Assesses the cluster every few seconds, to tell the other members what only this host can see,
// and to remember since when each finding stands. It answers `findings` and `checked`.
//
// The event loop only takes the snapshots. The assessment runs on the thread of the long replies.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/daemon/control/control.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/health/assess.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::daemon {

class FindingExchange {
 public:
    FindingExchange(Control& control, Membership& membership, std::filesystem::path run,
                    std::function<ReplyContext()> context)
        : control_(control),
          membership_(membership),
          run_(std::move(run)),
          context_(std::move(context)) {}

    /// Call it about once a second, after the heartbeats have left. `events` counts those that
    /// this node has reported: after one, the next assessments come sooner.
    void tick(std::uint64_t events);

    LongReply findings_reply() const;
    std::string take_check(const std::string& report);
    /// Of the last assessment.
    const std::vector<health::FailedPart>& failed_parts() const { return last_->failed_parts; }

 private:
    /// The result of one assessment.
    struct Round {
        std::vector<api::Finding> machine;
        std::vector<api::Onset> onsets;
        std::string report;  ///< empty: the assessment has failed
        std::vector<health::FailedPart> failed_parts;
    };

    void follow_peers(const ReplyContext& k);
    void begin_round(const ReplyContext& k);
    void end_round(const std::shared_ptr<const Round>& round);
    std::function<api::Findings()> findings_of(const ReplyContext& k) const;

    Control& control_;
    Membership& membership_;
    std::filesystem::path run_;
    std::function<ReplyContext()> context_;
    std::shared_ptr<const Round> last_ = std::make_shared<const Round>();
    std::map<MemberId, Instant> up_since_;
    std::string checked_;
    std::optional<Instant> checked_at_;
    Instant began_{};
    Instant look_due_{};
    std::uint64_t events_ = 0;
    int quick_rounds_ = 0;
    bool is_assessing_ = false;
};

}  // namespace inquest::daemon

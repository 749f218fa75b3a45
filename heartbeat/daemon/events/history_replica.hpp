// This node's copy of the cluster's history: its files, and its messages to the peers.
// Only the event log's thread uses it, so it delays no heartbeat and no entry of the ledger.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/incidents/vm_history.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {

struct HistoryMessage {
    MemberId peer;
    std::string text;
};

/// What the event loop has collected since the last round.
struct HistoryRound {
    std::optional<incidents::VmSurvey> survey{};  ///< only the coordinator has one
    std::vector<HistoryMessage> received{};
    MemberId offer_to = no_member_id;
    std::vector<incidents::HistoryNote> notes{};  ///< of this node about itself
    Wall time{};                                  ///< for those notes
};

class HistoryReplica {
 public:
    /// Reads the stored history. The peers replace what is missing or damaged.
    HistoryReplica(const std::filesystem::path& state, const std::filesystem::path& run);

    /// Returns the few messages to send now. The caller brings a round every second or two.
    std::vector<HistoryMessage> take(const HistoryRound& round);
    /// A write that fails is repeated later. The event log reports the failing disk.
    void save();

 private:
    using Moment = std::chrono::steady_clock::time_point;

    void publish();

    std::filesystem::path stored_file_;
    std::filesystem::path public_file_;
    incidents::VmHistory history_;
    std::deque<HistoryMessage> outbox_;
    std::uint64_t saved_revision_ = 0;
    std::uint64_t public_revision_ = 0;
    Moment save_at_ = Moment::max();
};

}  // namespace inquest::daemon

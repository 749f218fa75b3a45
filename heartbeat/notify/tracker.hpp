// Decides when this node sends a message to a target, and about what.
//
// Each node tracks the problems that it sees. When a message is due, the nodes take turns. The one
// that delivers it records that in the ledger, and the others then drop theirs. So a node whose
// mail fails delays a message by one turn; a lost record doubles it; nothing loses it.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/notify/problems.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::notify {

inline constexpr Duration delivery_timeout = std::chrono::seconds(20);
/// Long enough for a delivery and its record.
inline constexpr Duration turn_length = std::chrono::seconds(30);

struct Tracked {
    Problem problem;
    Wall begin{};
    Wall last_seen{};
    Wall grace_begin{};
    Duration grace = Duration::max();  ///< its latest one that ends
    std::optional<Wall> confirmed;     ///< when it had outlasted its grace
    Duration hidden{};                 ///< for how long a cause has hidden it since then
    std::optional<Wall> end;
    std::set<std::string> told_begin;  ///< targets
    std::set<std::string> told_end;
    std::optional<Wall> urgent_since{};
};

struct News {
    std::vector<Tracked> begun;
    std::vector<Tracked> ended;
    std::vector<Tracked> lasting;  ///< told before, or VMs that wait for their turn to start
    Wall time{};
};

/// For Notified::topics; several if they do not fit one entry.
std::vector<std::string> topics_of(const News& news);

/// What a node tells of a boot without a shutdown, if the other hosts have booted too. `events`
/// reach from before that boot until it has rejoined. Nothing: the power cut has been told.
std::optional<Problem> problem_of_cold_start(const std::string& node, const Boots& boots,
                                             const std::vector<incidents::Event>& events);

/// Whether the other nodes learn of a message. They do not if its sender had no quorum.
enum class Recorded : std::uint8_t { no, yes };

class Tracker {
 public:
    /// Call it about once a second.
    void update(const Observation& seen, const std::set<std::string>& targets, Wall now);

    /// Nothing unless it is this node's turn to send.
    std::optional<News> due(const std::string& target, Wall now) const;
    /// Any node has delivered a message that was written at `time` or shortly before.
    void delivered(const std::string& target, std::string_view topics, Wall time,
                   Recorded recorded = Recorded::yes);
    void failed(const std::string& target, Wall now);
    /// The cause of its failures may be gone.
    void retry_soon(const std::string& target) { retries_.erase(target); }

    /// How many problems the target still has to be told of.
    std::size_t untold(const std::string& target) const;

    /// The confirmed problems. It changes only when one begins, ends, or is told.
    nlohmann::json saved() const;
    /// Throws nlohmann::json::exception where `saved` is damaged.
    void restore(const nlohmann::json& saved, Wall now);

 private:
    struct Retry {
        Wall at{};
        Duration pause{};
    };

    void see(const Problem& problem, Wall now);
    void update_ends(const Observation& seen, const std::set<std::string>& targets, Wall now);
    void count_short_outage(const Tracked& one, Wall now);
    void shift_times(Duration step);
    bool yields(const Tracked& one, const std::string& target, Wall now) const;
    Wall ready_at(const News& news, const std::string& target) const;

    std::map<std::string, Tracked> problems_;
    std::map<std::string, Retry> retries_;
    /// By target, the topics whose begin is recorded, and whose end is not.
    std::map<std::string, std::set<std::string>> announced_;
    std::map<std::string, std::vector<Wall>> short_outages_;  ///< of the last day, by a path's key
    std::optional<Wall> first_quorum_;
    std::string node_;
    bool has_quorum_ = false;
    std::size_t turn_ = 0;
    std::size_t senders_ = 1;
    Wall updated_{};
    Wall unsettled_{};   ///< when a failure was last within its grace
    Wall not_before_{};  ///< the records of the other nodes may be missing until then
};

}  // namespace inquest::notify

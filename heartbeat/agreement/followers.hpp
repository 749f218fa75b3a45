// The coordinator's knowledge of the other members: how far each has applied the log, and which
// level its program reads. A report counts for reports_missed_max intervals.
//
// The caller passes every new index of the state to on_applied, so that a member whose log hashes
// differently is found.
#pragma once

#include "heartbeat/agreement/step.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace inquest::agreement {

class Followers {
 public:
    void on_applied(const ClusterState& state);
    void forget_removed(const ClusterState& state);

    /// Replies with the time of day, and emits Diverged once for an index whose hash differs.
    void take(Step& step, MemberId from, const ProgressReport& report);
    void take(const Replica& replica, MemberId from, const LevelReport& report);
    void take(const Replica& replica, MemberId from, const LoadingReport& report);

    /// True if the member has lately reported this index or a later one.
    bool has_applied(const Replica& replica, MemberId member, std::uint64_t index) const;
    /// The same, and its bus has the keys of that state.
    bool has_loaded(const Replica& replica, MemberId member, std::uint64_t index) const;
    /// The same for every member that has joined, lost ones included. False while this node's own
    /// bus loads keys.
    bool have_all_loaded(const Replica& replica, std::uint64_t index) const;
    /// True if the member's bus has been loading keys for several reports. Every member knows that.
    bool is_slow_to_load(const Replica& replica, MemberId member) const;
    std::optional<std::uint64_t> applied_by(const Replica& replica, MemberId member) const;

    /// The entry that raises the level to what every joined member reads, lost ones included. For
    /// the rise to oldest_running_level a majority of the voters is enough.
    std::optional<LevelSet> next_level(const Replica& replica) const;
    /// The joined members whose program is older than this one.
    std::vector<MemberId> level_blockers(const Replica& replica) const;

 private:
    struct Progress {
        std::uint64_t index = 0;
        Instant when{};
        std::uint64_t diverged_at = 0;  ///< of the last Diverged
    };
    struct Loading {
        std::uint64_t index = 0;
        Instant since{};
        Instant when{};
    };
    struct ReadLevel {
        Level level = 0;
        Instant when{};
    };
    Level level_of(const Replica& replica, MemberId member) const;

    std::map<MemberId, Progress> progress_;
    std::map<MemberId, Loading> loading_;
    std::map<MemberId, ReadLevel> levels_;
    std::array<ProgressReport, 256> own_hashes_{};  ///< by index modulo the size
};

}  // namespace inquest::agreement

// Prevents fencing storms. Several nodes that vanish together suggest a network partition, so the
// coordinator puts their fencing on hold, and rechecks that at each wake.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/node/proposal.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace inquest::agreement {

/// True if the condemnation has a receipt, or an administrator has requested it.
bool is_fenced_or_manual(const Condemnation& condemnation);

class Holds {
 public:
    struct Context {
        const ClusterState& state;
        const Proposals& proposals;
        /// Do all power devices of one of the member's fence levels report it off?
        std::function<bool(const AgreedMember&)> is_off;
        Instant now{};
        std::int64_t wall_seconds = 0;
    };

    /// Starts a stopwatch for each fence of the state that has none.
    void update_from(const ClusterState& state, Instant now);
    /// Credits each new stopwatch with the time that had passed before it started, so that a
    /// restart does not make an old fence young. `wall_seconds` is the coordinator's time of day.
    void date_fences(const ClusterState& state, Instant now, std::int64_t wall_seconds);
    /// The age of the limiting_fence(). Nothing if no fence limits.
    std::optional<Duration> last_fence_age(const ClusterState& state, std::uint64_t condemnation,
                                           Instant now) const;

    /// The hold that applies to the member now.
    Hold hold_for(const Context& context, const AgreedMember& member) const;
    /// The change that is due for a condemned member. To be called at each wake.
    std::optional<HoldSet> review(const Context& context, const AgreedMember& member);

 private:
    struct Stopwatch {
        Instant started{};
        std::optional<Duration> head_start{};
        std::optional<Instant> dated{};  ///< of the first reading of the time of day
    };
    struct Review {
        Instant at{};
        std::vector<MemberId> missing;  ///< the others, at that time
        Instant held_until{};           ///< since one of them was heard again
    };

    std::map<std::uint64_t, Stopwatch> fences_;  ///< by the condemnation's index
    std::map<std::uint64_t, Review> reviews_;    ///< the same
};

}  // namespace inquest::agreement

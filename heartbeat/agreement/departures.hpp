// Follows which hosts shut down, and whether the other voters are a quorum
// (placement/going_down.hpp).
#pragma once

#include "heartbeat/agreement/replica.hpp"
#include "heartbeat/placement/host_report.hpp"

#include <map>
#include <optional>
#include <vector>

namespace inquest::agreement {

class Departures {
 public:
    /// A machine goes on shutting down after its guard has ended. So this remembers the last
    /// guard's announcement, and repeats it in a status without a guard.
    void keep_announcement(placement::HypervisorStatus& own, Instant now);
    /// Drops that announcement if the machine has stayed up. Call it before each report.
    void expire_announcement(placement::HypervisorStatus& own, Instant now) const;
    /// Notes whom this node hears.
    void update_from(const Replica& replica);
    /// Sets Host::is_leaving and Host::quorum.
    void complete(const Replica& replica, placement::Hosts& hosts) const;

 private:
    using Members = FixedVector<MemberId, members_max>;

    /// The voters that do not shut down.
    struct Voters {
        int staying = 0;      ///< their votes can be relied on
        int partitioned = 0;  ///< alive, but not among those reached
        /// The silences of those whose daemon may be restarting.
        std::vector<Duration> restarting;
    };

    Voters count_voters(const Replica& replica, const placement::Hosts& hosts,
                        const Members& reached) const;
    Voters voters_for_staying_host(const Replica& replica, const placement::Hosts& hosts) const;
    Voters voters_for_leaving_host(const Replica& replica, const placement::Hosts& hosts) const;
    Instant last_heard(const Replica& replica, MemberId member) const;
    /// Only voters that were heard `within` that time give reason for doubt.
    placement::QuorumOutlook outlook(const Replica& replica, const placement::Hosts& hosts,
                                     Duration within) const;

    std::map<MemberId, Instant> last_heard_;
    std::optional<Instant> isolated_at_;  ///< when this node last heard nobody
    placement::Findings announced_;
    Instant announced_at_{};
};

}  // namespace inquest::agreement

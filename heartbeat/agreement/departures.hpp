// Follows which hosts shut down, and whose leases end with them (placement/going_down.hpp).
//
// A lease lasts while its holder exchanges heartbeats with a lease quorum, if only through other
// members. Each heartbeat says whom its sender hears, so all nodes work that out alike.
#pragma once

#include "heartbeat/agreement/replica.hpp"
#include "heartbeat/placement/host_report.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::agreement {

class Departures {
 public:
    /// A machine goes on shutting down after its guard has ended. So this remembers the last
    /// guard's announcement, and repeats it in a status without a guard.
    void keep_announcement(placement::HypervisorStatus& own, Instant now);
    /// Drops that announcement if the machine has stayed up. Call it before each report.
    void expire_announcement(placement::HypervisorStatus& own, Instant now) const;
    /// Notes who hears whom.
    void update_from(const Replica& replica);
    /// Sets Host::is_leaving and Host::quorum.
    void complete(const Replica& replica, placement::Hosts& hosts) const;

 private:
    using Members = std::vector<MemberId>;

    Duration silence_of(const Replica& replica, MemberId member) const;
    /// The votes that `member` reaches among `members`. Silences and cuts that are shorter than
    /// `grace` do not count.
    std::size_t votes_of(const Replica& replica, MemberId member, Members members,
                         Duration grace) const;
    /// The most that any of them reaches.
    std::size_t most_votes(const Replica& replica, const Members& members, Duration grace) const;
    /// Of the lease of `member`, or of the best one without it.
    placement::QuorumOutlook outlook(const Replica& replica, std::optional<MemberId> member,
                                     const Members& staying, Duration grace) const;
    /// Of all leases that guests depend on.
    placement::QuorumOutlook worst_outlook(const Replica& replica, const Members& staying,
                                           Duration grace) const;
    /// Of the leases that depend on this node, which shuts down.
    placement::QuorumOutlook own_outlook(const Replica& replica, const placement::Hosts& hosts,
                                         const Members& staying) const;
    std::size_t returning_votes(const Replica& replica, const placement::Hosts& hosts,
                                const Members& staying) const;
    bool awaits_silent_voter(const Replica& replica, const placement::Hosts& hosts,
                             Members staying) const;
    bool postpones_reboot(const Replica& replica, const placement::Hosts& hosts,
                          const Members& staying) const;

    std::map<MemberId, Instant> last_heard_;
    std::map<std::pair<MemberId, MemberId>, Instant> cut_since_;  ///< as Reachability::cuts
    std::optional<Instant> isolated_at_;  ///< when this node last reached no lease quorum
    std::optional<bool> has_restarted_;   ///< an earlier daemon has run in this boot
    placement::Findings announced_;
    Instant announced_at_{};
};

}  // namespace inquest::agreement

// How a node follows another configuration without losing what it knows of those who stay.
//
// Members do not follow in the same instant. Until the beats of all show that they have, this node
// grants the longer of the old and the new limits, and beats at the shorter of the intervals: so
// whoever is faster or slower than the others is neither missed nor misses anybody.
#include "heartbeat/core/node/node.hpp"

#include <algorithm>
#include <utility>

namespace inquest {

void Node::on(const Reconfigured& reconfigured, Instant now, Actions&) {
    const ClusterConfig& cluster = reconfigured.cluster;
    Roster roster(cluster, identity_.self);
    const PreviousIndexes before = previous_indexes(roster, roster_);
    roster_ = std::move(roster);
    timing_ = cluster.timing;
    config_hash_ = cluster.hash;
    sides_.resize(roster_.path_count());
    matrix_.update_from(roster_, before);
    relays_.update_from(before);
    gate_.update_from({timing_.stall_limit(), timing_.beat_interval, timing_.path_limit});
    follow_members(cluster, before, now);
    limit_lease();
    schedule_.update_from(pace(now), roster_.path_count(), now);
    update_limits(now);
    write_own_view(now);
    // Findings name members by their places, and those have moved.
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        if (index != roster_.self()) peers_[index].assessment = find(index, now);
    }
    next_wake_ = std::min(next_wake_, find_deadline(now));
}

void Node::follow_members(const ClusterConfig& cluster, const PreviousIndexes& before,
                          Instant now) {
    std::vector<Peer> peers;
    for (std::size_t index = 0; index < roster_.size(); ++index) {
        if (!before[index]) {
            peers.push_back(meet(cluster, index, now));
            continue;
        }
        peers.push_back(std::move(peers_[*before[index]]));
        peers.back().evidence.update_from(cluster, roster_.connections(index), now);
    }
    peers_ = std::move(peers);
    apply_committed_boots(now);
}

/// Patience and pace as long as somebody who was heard lately has not followed. Both end only when
/// all beats on their way have come: views and relayed beats are as old as patience allows.
void Node::update_limits(Instant now) {
    EffectiveLimits wanted{timing_.path_limit, timing_.condemn_after};
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        const PeerEvidence& evidence = peers_[index].evidence;
        if (index == roster_.self() || !awaited(evidence, now)) continue;
        wanted.limit = std::max(wanted.limit, evidence.lenient().path_limit);
        wanted.condemn = std::max(wanted.condemn, evidence.lenient().condemn_after);
    }
    const bool shorter = wanted.limit < limits_.limit || wanted.condemn < limits_.condemn;
    if (!shorter) old_timings_seen_at_ = now;
    if (shorter && now - old_timings_seen_at_ < limits_.limit) {
        wanted.limit = std::max(wanted.limit, limits_.limit);
        wanted.condemn = std::max(wanted.condemn, limits_.condemn);
    }
    limits_ = wanted;
    matrix_.end_views_after(limits_.limit);
    for (Peer& peer : peers_) peer.evidence.set_evidence_lifetime(limits_.limit);
    const Duration interval = pace(now);
    relays_.pace(interval);
    if (interval / static_cast<Duration::rep>(roster_.path_count()) != schedule_.slot())
        schedule_.update_from(interval, roster_.path_count(), now);
}

/// Somebody who has not followed, and is or was heard so lately that it may still go by the
/// configuration of before. One that is gone for longer is not waited for.
bool Node::awaited(const PeerEvidence& evidence, Instant now) const {
    const std::optional<Instant> life = evidence.last_beat();
    return !evidence.follows() && life && now < after(*life, timing_.boot_grace);
}

/// How often this node beats on each path.
Duration Node::pace(Instant now) const {
    Duration interval = timing_.beat_interval;
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        const PeerEvidence& evidence = peers_[index].evidence;
        if (index == roster_.self() || !awaited(evidence, now)) continue;
        interval = std::min(interval, evidence.interval_expected());
    }
    return interval;
}

}  // namespace inquest

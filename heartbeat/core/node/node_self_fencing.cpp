// The wait for a condemned peer's lease and watchdog. It counts from the last grants of a majority,
// or else from the commit of the condemnation (docs/internals/safety.md).
#include "heartbeat/core/node/node.hpp"

#include <algorithm>

namespace inquest {

void Node::read_stopwatches(Instant now) {
    const ClockSample clocks = clock_sample(now);
    stopwatches_.read(clocks);
    since_voters_settled_.read(clocks);
    for (Peer& peer : peers_) peer.since_grant.read(clocks);
}

/// A repeated grant names the same beat, so it lengthens no lease.
void Node::note_grant(std::size_t index, const std::optional<Grant>& grant) {
    Peer& peer = peers_[index];
    if (!grant || grant == peer.last_grant) return;
    peer.last_grant = grant;
    peer.since_grant.restart();
}

/// The most that is left of the wait, counted from the commit; nullopt if waiting proves nothing.
std::optional<Duration> Node::self_fence_left(const KnownCondemnation& known, Instant now) const {
    if (!awaits_receipt(known.stage) || !known.self_fence_wait) return std::nullopt;
    const std::optional<Duration> waited = stopwatches_.elapsed(known.index, clock_sample(now));
    return std::max(Duration::zero(), *known.self_fence_wait - waited.value_or(Duration::zero()));
}

/// The age of this node's last grant, once it exceeds the wait. Earlier voters may have granted
/// until the present ones were settled. The peer may have fed its watchdog by longer terms until
/// the commit, so the watchdog's part of the wait follows the commit.
std::optional<Duration> Node::waited_since_grant(std::size_t index, const KnownCondemnation& known,
                                                 Instant now) const {
    const ClockSample clocks = clock_sample(now);
    if (!ledger_.voters_settled) return std::nullopt;
    if (stopwatches_.elapsed(known.index, clocks) < known.reset_wait) return std::nullopt;
    const std::optional<Duration> waited =
        std::min(peers_[index].since_grant.elapsed(clocks), since_voters_settled_.elapsed(clocks));
    return waited >= known.self_fence_wait ? waited : std::nullopt;
}

void Node::propose_elapsed(const KnownCondemnation& known, Instant now,
                           Proposals& proposals) const {
    const auto index = roster_.index_of(known.member);
    const std::optional<Duration> left = self_fence_left(known, now);
    if (!index || *index == roster_.self() || !left) return;
    if (*left == Duration::zero())
        proposals.elapsed.push_back(
            {known.member, known.index, *stopwatches_.elapsed(known.index, clock_sample(now))});
    if (const auto waited = waited_since_grant(*index, known, now)) {
        proposals.elapsed_since_grant.push_back({known.member, known.index, *waited});
        proposals.voters_settled = *ledger_.voters_settled;
    }
}

}  // namespace inquest

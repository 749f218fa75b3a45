// Remembers that a silent peer was seen to hang, which shortens the wait for its condemnation.
//
// Its watchdog resets a host that stands still, so a longer wait protects nothing. The adapter
// stops answering at that reset, hence the memory. This is a hint: only fencing frees the VMs.
#include "heartbeat/core/node/node.hpp"

#include <algorithm>

namespace inquest {
namespace {

/// A kernel that closes the connection of a dead daemon runs, and so may the guests.
bool has_closed_since_last_beat(const PeerEvidence& evidence) {
    for (std::size_t path = 0; path < evidence.path_count(); ++path) {
        if (evidence.path(path).closed_at > evidence.last_beat().value_or(Instant{})) return true;
    }
    return false;
}

}  // namespace

/// True if a member of this partition reads its memory over RDMA, and finds its software stopped.
bool Node::is_frozen(std::size_t index, Instant now) const {
    for (std::size_t observer = 0; observer < roster_.size(); ++observer) {
        if (observer == index || !matrix_.current(observer, now)) continue;
        const auto& cells = matrix_.view(observer).of[index].cells;
        if (std::any_of(cells.begin(), cells.end(),
                        [](const PathStatus& status) { return status.state == PathState::frozen; }))
            return true;
    }
    return false;
}

/// Only this node's own reads count, since no view tells of a closed connection.
/// A pulse that advances makes its observer doubt. Without a quorum, this node may miss that.
void Node::track_hang(std::size_t index, Instant now) {
    Peer& peer = peers_[index];
    const PeerAssessment& seen = peer.assessment;
    const bool may_run = !seen.hearing.empty() || seen.relayed || !seen.quorate ||
                         has_closed_since_last_beat(peer.evidence);
    // A pulse that was read before the last heartbeat can count as frozen for this long.
    const bool may_be_stale = now - peer.silent_from < timing_.pulse_limit + limits_.limit;
    const std::optional<Instant> last_pulse = peer.evidence.frozen_since();
    if (!may_run && last_pulse)
        peer.hung_since = peer.hung_since.value_or(*last_pulse);
    else if (may_run || may_be_stale || !seen.doubting.empty())
        peer.hung_since.reset();
}

/// By then its watchdog has reset a peer that hangs; `never` without such a hint.
Instant Node::hang_deadline(std::size_t index) const {
    const Peer& peer = peers_[index];
    if (!peer.hung_since) return never;
    for (const KnownBoot& boot : ledger_.boots) {
        if (boot.member == roster_.id(index) && boot.incarnation == peer.evidence.incarnation() &&
            boot.hang_limit)
            return std::max(silent_since(peer), *peer.hung_since) + *boot.hang_limit;
    }
    return never;
}

}  // namespace inquest

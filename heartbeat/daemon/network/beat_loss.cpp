#include "heartbeat/daemon/network/beat_loss.hpp"

#include <algorithm>

namespace inquest::daemon {

void BeatLoss::count(const Beat& beat) {
    if (beat.via != no_member_id) return;
    Stream& stream = streams_[{beat.path, beat.sender}];
    ++stream.counts.received;
    // The keeper numbers its heartbeats differently.
    if (beat.restarting) return stream.numbering.reset();
    const Numbering numbering{beat.incarnation, beat.session, beat.config_hash};
    const bool continues = stream.numbering == numbering;
    // The paths take turns, so the numbers on one path rise by the number of paths.
    const std::uint64_t steps =
        (beat.sequence.value - stream.newest.value) / std::max<std::uint64_t>(beat.paths, 1);
    if (continues && !beat.stalled && steps > 1 && steps - 1 <= gap_max) {
        stream.counts.lost += steps - 1;
        ++stream.counts.gaps;
    }
    stream.numbering = numbering;
    stream.newest = beat.sequence;
}

void BeatLoss::excuse(PathId path) {
    for (auto& [key, stream] : streams_) {
        if (key.first == path) stream.numbering.reset();
    }
}

BeatCounts BeatLoss::counts(PathId path, MemberId peer) const {
    const auto found = streams_.find({path, peer});
    return found == streams_.end() ? BeatCounts{} : found->second.counts;
}

}  // namespace inquest::daemon

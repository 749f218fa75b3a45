// What is taken note of: beats, stalls, and other configurations. Judging is in
// peer_path_states.cpp.
#include "heartbeat/core/detector/peer_evidence.hpp"

#include "heartbeat/core/detector/disk_limits.hpp"

#include <algorithm>

namespace inquest {

namespace {

Timing laxer(Timing a, const Timing& b) {
    a.beat_interval = std::max(a.beat_interval, b.beat_interval);
    a.path_limit = std::max(a.path_limit, b.path_limit);
    a.condemn_after = std::max(a.condemn_after, b.condemn_after);
    return a;
}

Detector::Limits limits_of(const Timing& timing, const PeerEvidence::PathRecord& record) {
    return record.is_disk ? disk_limits(timing)
                          : Detector::Limits{timing.beat_interval, timing.path_limit};
}

/// What the ledger has of the peer's boots is true also where this node has heard none of them.
BeatRefusal by_agreement(const Beat& beat, Incarnation agreed, std::uint32_t boot_tag) {
    if (beat.incarnation < agreed) return BeatRefusal::ancient;
    const bool is_another =
        beat.incarnation == agreed && boot_tag != 0 && beat.boot_tag != boot_tag;
    return is_another ? BeatRefusal::other_boot : BeatRefusal::none;
}

Duration slot_of(const Timing& timing, std::size_t paths) {
    return timing.beat_interval / static_cast<Duration::rep>(paths);
}

}  // namespace

PeerEvidence::PeerEvidence(const ClusterConfig& cluster, const std::vector<bool>& connects,
                           Instant started)
    : timing_(cluster.timing),
      lenient_(timing_),
      interval_expected_(timing_.beat_interval),
      evidence_lifetime_(timing_.path_limit),
      own_hash_(cluster.hash),
      slot_(slot_of(timing_, connects.size())),
      arrivals_(slot_),
      paths_(connects.size()),
      expected_since_(started) {
    set_path_kinds(cluster);
    for (std::size_t i = 0; i < paths_.size(); ++i) expect(paths_[i], connects[i], started);
}

/// A path keeps its kind for as long as it exists.
void PeerEvidence::set_path_kinds(const ClusterConfig& cluster) {
    for (std::size_t i = 0; i < paths_.size() && i < cluster.paths.size(); ++i)
        paths_[i].is_disk = cluster.paths[i].kind == PathKind::disk;
}

void PeerEvidence::update_from(const ClusterConfig& cluster, const std::vector<bool>& connects,
                               Instant now) {
    lenient_ = laxer(lenient_, cluster.timing);
    interval_expected_ = std::min(interval_expected_, cluster.timing.beat_interval);
    timing_ = cluster.timing;
    own_hash_ = cluster.hash;
    slot_ = slot_of(timing_, connects.size());
    arrivals_.restart(slot_);
    const std::size_t before = paths_.size();
    paths_.resize(connects.size());
    set_path_kinds(cluster);
    for (std::size_t i = 0; i < paths_.size(); ++i) {
        PathRecord& record = paths_[i];
        if (i >= before || record.connects != connects[i]) expect(record, connects[i], now);
        if (record.detector) record.detector->widen(limits_of(lenient_, record), now);
    }
}

/// A path that is switched on is met anew: of the time before there is no evidence. What was taken
/// on it once stays known to its replay guard.
void PeerEvidence::expect(PathRecord& record, bool connects, Instant now) {
    record.connects = connects;
    record.detector.reset();
    record.status = connects ? PathStatus{} : off_status;
    record.since = now;
    record.expected_since = now;
}

bool PeerEvidence::agree_on(Incarnation incarnation, std::uint32_t boot_tag, Instant now) {
    agreed_incarnation_ = incarnation;
    agreed_boot_tag_ = boot_tag;
    // It has booted since it said goodbye, and nobody here may have heard what became of that boot.
    if (incarnation > incarnation_) left_ = false;
    const bool is_another =
        ever_heard() && incarnation_ == incarnation && boot_tag != 0 && boot_tag_ != boot_tag;
    if (is_another) forget(now);
    return is_another;
}

void PeerEvidence::forget_if_silent(Duration silence, Instant now) {
    const std::optional<Instant> newest = last_beat();
    if (newest && now - *newest > silence) forget(now);
}

/// What came was of no boot of this peer: it was never heard.
void PeerEvidence::forget(Instant now) {
    incarnation_ = {};
    session_ = {};
    boot_tag_ = 0;
    newest_ = {};
    left_ = false;
    restarting_ = false;
    expected_since_ = now;
    last_heard_.reset();
    last_relayed_.reset();
    relay_replay_ = {};
    arrivals_.restart();
    for (PathRecord& record : paths_) {
        record.replay = {};
        expect(record, record.connects, now);
    }
}

BeatRefusal PeerEvidence::admit(const Beat& beat, Instant now) {
    const BeatRefusal refusal = by_agreement(beat, agreed_incarnation_, agreed_boot_tag_);
    if (refusal != BeatRefusal::none) return refusal;
    if (beat.incarnation < incarnation_) return BeatRefusal::ancient;
    if (beat.incarnation > incarnation_) {
        begin_incarnation(beat, now);
        return BeatRefusal::none;
    }
    if (beat.boot_tag != boot_tag_) return BeatRefusal::other_boot;
    if (beat.session < session_) return BeatRefusal::ancient;
    if (beat.session > session_) {
        session_ = beat.session;
        newest_ = beat.sequence;
        left_ = false;
        arrivals_.restart();
    }
    return BeatRefusal::none;
}

void PeerEvidence::begin_incarnation(const Beat& beat, Instant now) {
    incarnation_ = beat.incarnation;
    session_ = beat.session;
    boot_tag_ = beat.boot_tag;
    newest_ = beat.sequence;
    left_ = false;
    first_heard_ = now;
    expected_since_ = now;
    arrivals_.restart();
    for (PathRecord& record : paths_) record.detector.reset();
}

BeatRefusal PeerEvidence::heard(const Beat& beat, PathId path, Instant arrived, Instant now) {
    if (path.value >= paths_.size() || beat.path != path || !paths_[path.value].connects) {
        return BeatRefusal::wrong_path;
    }
    const bool same_session = beat.incarnation == incarnation_ && beat.session == session_;
    if (const BeatRefusal refusal = admit(beat, now); refusal != BeatRefusal::none) return refusal;
    // A queue held it back for longer than the limit, by the sender's own count.
    PathRecord& record = paths_[path.value];
    const std::uint64_t slots = slots_behind_max(beat, record);
    if (newest_.value > slots && beat.sequence.value < newest_.value - slots)
        return BeatRefusal::replayed;
    if (!record.replay.take(beat)) return BeatRefusal::replayed;
    // A supervisor counts from elsewhere and begins anew: nothing was lost on the way there.
    if (beat.restarting && !restarting_) arrivals_.restart();
    if (last_heard_ && arrived - *last_heard_ > 2 * timing_.path_limit) returned_at_ = arrived;
    count(record, beat, same_session && !beat.restarting);
    note_newest(beat);

    note_arrival(record, beat, arrived);
    if (last_heard_ && same_session) gaps_.add(arrived - *last_heard_, now);
    last_heard_ = std::max(last_heard_.value_or(arrived), arrived);
    counted_from_ = std::max(counted_from_, arrived);
    return BeatRefusal::none;
}

/// When a beat comes to light on a disk says little of when the next one is due on a network.
void PeerEvidence::note_arrival(PathRecord& record, const Beat& beat, Instant arrived) {
    const Detector::Limits limits = limits_for(beat, record);
    if (!record.detector) record.detector.emplace(limits, arrived);
    if (record.is_disk)
        return record.detector->heard(arrived, arrived + limits.interval, Duration::zero(), limits);
    arrivals_.heard(beat.sequence, arrived);
    const Sequence next(beat.sequence.value + sender_paths_);
    record.detector->heard(arrived, arrivals_.expected(next), arrivals_.margin(), limits);
}

/// Beats of a peer with another configuration may come at any interval that there may be.
std::uint64_t PeerEvidence::slots_behind_max(const Beat& beat, const PathRecord& record) const {
    const int paths = std::max<int>(beat.paths, 1);
    const Duration slot = beat.config_hash == own_hash_ ? slot_ : beat_interval_min / paths;
    return static_cast<std::uint64_t>(limits_of(timing_, record).limit / slot);
}

/// A beat that was sent under this node's configuration promises the next one in its interval. One
/// that was not promises it in the interval of before.
Detector::Limits PeerEvidence::limits_for(const Beat& beat, const PathRecord& record) const {
    return limits_of(beat.config_hash == own_hash_ ? timing_ : lenient_, record);
}

/// Where the sender counts other paths than before, numbers on the path do not tell what was lost.
void PeerEvidence::count(PathRecord& record, const Beat& beat, bool same_session) {
    const std::uint8_t sender_paths = std::max<std::uint8_t>(beat.paths, 1);
    if (same_session && record.detector && !beat.stalled && beat.sequence > record.newest) {
        const std::uint64_t steps = (beat.sequence.value - record.newest.value) / sender_paths;
        // What a disk had no time for was overtaken by a newer beat, and not lost.
        const bool comparable = record.sender_paths == sender_paths && !record.is_disk;
        // A peer that was silent on all paths may have sent nothing, so the gap is no loss.
        const bool was_away = record.detector->last_arrival() < returned_at_;
        record.quality.heard(comparable && !was_away ? std::max<std::uint64_t>(steps, 1) : 1);
    }
    record.newest = beat.sequence;
    record.sender_paths = sender_paths;
    if (sender_paths == sender_paths_) return;
    sender_paths_ = sender_paths;
    arrivals_.restart(slot_of(timing_, sender_paths));
}

BeatRefusal PeerEvidence::relayed(const Beat& beat, Instant arrived, Instant now) {
    const bool same_session = beat.incarnation == incarnation_ && beat.session == session_;
    if (const BeatRefusal refusal = admit(beat, now); refusal != BeatRefusal::none) return refusal;
    if (!relay_replay_.take(beat)) return BeatRefusal::replayed;
    // What has come straight already is no news, whoever passes it on.
    if (same_session && beat.sequence <= newest_) return BeatRefusal::replayed;
    note_newest(beat);
    last_relayed_ = arrived;
    relay_counted_from_ = arrived;
    return BeatRefusal::none;
}

/// Paths overtake each other: only the newest beat of all says whether the peer has left.
void PeerEvidence::note_newest(const Beat& beat) {
    if (beat.sequence < newest_) return;
    newest_ = beat.sequence;
    config_hash_ = beat.config_hash;
    left_ = beat.goodbye;
    restarting_ = beat.restarting;
    if (!follows()) return;
    lenient_ = timing_;
    interval_expected_ = timing_.beat_interval;
}

void PeerEvidence::round_trip(PathId path, Duration trip) {
    paths_[path.value].quality.round_trip(trip);
}

void PeerEvidence::pulse_seen(PathId path, const PulseCount& count, Instant begun,
                              const PulseWaits& waits) {
    if (path.value < paths_.size()) paths_[path.value].pulse.read(count, begun, waits);
}

void PeerEvidence::extend(Duration stall, Instant now) {
    for (PathRecord& record : paths_) {
        if (record.detector) record.detector->extend(stall, now);
        record.pulse.extend(stall, now);
    }
    counted_from_ = std::min(counted_from_ + stall, now);
    relay_counted_from_ = std::min(relay_counted_from_ + stall, now);
    expected_since_ = std::min(expected_since_ + stall, now);
    for (PathRecord& record : paths_)
        record.expected_since = std::min(record.expected_since + stall, now);
}

void PeerEvidence::on_beat_omits_us(Instant now) {
    omitted_us_at_ = now;
    expected_since_ = now;
}

void PeerEvidence::on_beat_lists_us(Instant now) {
    if (!omitted_us_at_) return;
    omitted_us_at_.reset();
    for (PathRecord& record : paths_) {
        if (record.detector && record.detector->judge(now) == PathState::silent)
            record.detector.reset();
    }
}

void PeerEvidence::excuse(PathId path, Instant now) {
    std::optional<Detector>& detector = paths_[path.value].detector;
    if (detector) detector->extend(now - detector->last_arrival(), now);
}

FixedVector<PathStatus, paths_max> PeerEvidence::cells() const {
    FixedVector<PathStatus, paths_max> cells;
    for (const PathRecord& record : paths_) cells.push_back(record.status);
    return cells;
}

std::optional<Instant> PeerEvidence::frozen_since() const {
    std::optional<Instant> since;
    for (const PathRecord& record : paths_) {
        if (record.status.state == PathState::frozen)
            since = std::max(since, std::optional(record.pulse.moved()));
    }
    return since;
}

void PeerEvidence::connection_closed(PathId path, Instant when) {
    if (path.value < paths_.size()) paths_[path.value].closed_at = when;
}

std::optional<Duration> PeerEvidence::longest_silence(Instant now) const {
    if (!last_heard_) return std::nullopt;
    return std::max(gaps_.at(now), now - *last_heard_);
}

bool PeerEvidence::hears_by_relay(Instant now) const {
    return last_relayed_ && !left_ && now - relay_counted_from_ < evidence_lifetime_;
}

}  // namespace inquest

// What a node knows, put into plain data: Node::report.
#include "heartbeat/core/detector/fault_side.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/settings/quorum.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

std::vector<PathFault> path_faults(const Matrix& matrix, const Roster& roster, Instant now) {
    std::vector<PathFault> all;
    for (std::size_t path = 0; path < roster.path_count(); ++path) {
        const FaultSide side = fault_side(path, matrix, roster, now);
        if (side.kind == FaultSide::Kind::none) continue;
        all.push_back({roster.path_name(path), side.node ? roster.name(*side.node) : "",
                       sentence(side, path, roster)});
    }
    return all;
}

}  // namespace
namespace {

std::optional<Duration> age_at(std::optional<Instant> instant, Instant now) {
    if (!instant) return std::nullopt;
    return now - *instant;
}

/// A dead path loses all that a living peer sends. A peer that nobody hears may send nothing, so
/// its silence is no loss. Neither is what this node misses by its own stall.
double loss_of(const PeerEvidence::PathRecord& record, Verdict verdict) {
    const PathStatus status = record.status;
    const bool sends = verdict == Verdict::alive || verdict == Verdict::degraded ||
                       verdict == Verdict::partitioned;
    if (status.state == PathState::fresh || status.state == PathState::late)
        return record.quality.recent_loss().ratio();
    const bool is_dead =
        status.state != PathState::blind || status.reason == BlindReason::link_down;
    return sends && is_dead ? 1.0 : 0.0;
}

PathReport report_path(const PeerEvidence& evidence, Verdict verdict, std::size_t path,
                       const std::vector<LocalSide>& sides, Instant now) {
    const PeerEvidence::PathRecord& record = evidence.path(path);
    PathReport report;
    report.path = path;
    report.status = record.status;
    report.reason = evidence.reason(path, now, sides);
    report.since = record.since;
    report.rtt = record.quality.rtt();
    report.losses = record.quality.loss();
    report.rtts = record.quality.rtts();
    report.jitter = record.quality.jitter();
    report.trips = record.quality.trips();
    report.flaps = record.flaps;
    if (record.detector) report.age = now - record.detector->last_arrival();
    report.loss = loss_of(record, verdict);
    return report;
}

ViewReport report_view(const View& view, std::size_t observer, const Matrix& matrix,
                       const Roster& roster, Instant now) {
    ViewReport report;
    report.observer = roster.name(observer);
    report.current = matrix.current(observer, now);
    report.stalled = view.stalled;
    if (const auto via = roster.index_of(view.via)) report.via = roster.name(*via);
    report.age = now - view.received;
    for (std::size_t peer = 0; peer < roster.size(); ++peer) {
        if (peer == observer) continue;
        const PeerObservation& observation = view.of[peer];
        report.rows.push_back(
            {roster.name(peer), age_at(observation.heard_at, now), observation.relayed,
             std::vector<PathStatus>(observation.cells.begin(), observation.cells.end())});
    }
    return report;
}

}  // namespace

double Node::loss_from(PathId path, MemberId peer) const {
    const auto index = roster_.index_of(peer);
    if (!index || path.value >= peers_[*index].evidence.path_count()) return 0;
    return peers_[*index].evidence.path(path.value).quality.recent_loss().ratio();
}

NodeReport Node::report(Instant now) const {
    NodeReport report;
    report.name = roster_.name(roster_.self());
    report.incarnation = identity_.incarnation;
    report.session = identity_.session;
    report.partition_votes = matrix_.partition_votes(roster_, identity_.incarnation, now);
    report.voters = roster_.voters();
    report.quorate = has_quorum(report.partition_votes, report.voters);
    report.isolated = self_verdict_ == Verdict::isolated;
    report.faults = faults(now);
    if (!report.faults.empty()) report.path_faults = path_faults(matrix_, roster_, now);
    report.lease = report_lease(now);
    report.watchdog = report_watchdog(now);
    report.stalls = stalls_;
    report.stalls.cannot_testify = gate_.cannot_testify();
    for (std::size_t index = 0; index < peers_.size(); ++index) {
        const View& view = matrix_.view(index);
        if (view.present) report.views.push_back(report_view(view, index, matrix_, roster_, now));
        if (index == roster_.self()) continue;
        const Peer& peer = peers_[index];
        PeerReport& entry = report.peers.emplace_back();
        entry.name = roster_.name(index);
        entry.verdict = peer.shown_verdict;
        entry.since = peer.shown_since();
        entry.reason = verdict_reason(index, now);
        entry.incarnation = peer.evidence.incarnation();
        entry.session = peer.evidence.session();
        entry.votes = roster_.votes(index);
        entry.relayed = peer.evidence.hears_by_relay(now);
        if (const KnownCondemnation* known = condemnation(index))
            entry.self_fence_left = self_fence_left(*known, now);
        if (const auto silence = peer.evidence.longest_silence(now))
            entry.margin = std::max(timing_.path_limit - *silence, Duration::zero());
        entry.has_duplicate = has_duplicate(index);
        entry.config_differs =
            peer.evidence.ever_heard() && peer.evidence.config_hash() != config_hash_;
        for (std::size_t path = 0; path < roster_.path_count(); ++path) {
            if (!peer.evidence.path(path).connects) continue;
            entry.paths.push_back(report_path(peer.evidence, peer.verdict, path, sides_, now));
        }
    }
    return report;
}

}  // namespace inquest

#include "heartbeat/core/detector/verdict.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/settings/quorum.hpp"

#include <algorithm>

namespace inquest {
namespace {

/// An age too large for a beat's field is at least this.
constexpr Duration age_max = std::chrono::milliseconds(age_unknown_ms);

/// Sorts the members of this partition by their testimony about the peer.
void collect_testimony(PeerAssessment& assessment, const Matrix& matrix, const Roster& roster,
                       const VerdictInput& input, Instant now) {
    for (std::size_t i = 0; i < roster.size(); ++i) {
        if (i == input.peer || !matrix.current(i, now)) continue;
        const PeerObservation& observation = matrix.view(i).of[input.peer];
        if (observation.heard_at) {
            assessment.last_heard = std::max(assessment.last_heard.value_or(*observation.heard_at),
                                             *observation.heard_at);
        }
        const auto index = static_cast<std::uint8_t>(i);
        switch (matrix.says(i, input.peer, input.newest, now)) {
            case Testimony::hears: assessment.hearing.push_back(index); break;
            case Testimony::doubts: assessment.doubting.push_back(index); break;
            case Testimony::none: assessment.abstaining.push_back(index); break;
            case Testimony::silent:
                // A member that has not joined may lack the current keys, and then hears no node.
                if (!roster.joined(i) && i != roster.self()) {
                    assessment.abstaining.push_back(index);
                    break;
                }
                assessment.not_hearing.push_back(index);
                assessment.not_hearing_votes += roster.votes(i) ? 1 : 0;
                break;
        }
    }
}

/// Error bound of an instant that another member reported as an age: clock rates differ.
Duration clock_error(Instant reported, Instant now) { return (now - reported) / 16; }

/// True if this node received the peer's goodbye and it is still valid. Beats that arrive later on
/// slow paths do not cancel it. It is cancelled when a member that saw no goodbye reports a beat
/// that is newer by more than the path limit: the peer has come back.
bool has_local_goodbye(const Matrix& matrix, const Roster& roster, const VerdictInput& input,
                       Instant now) {
    if (!input.left || !input.last_known) return input.left;
    for (std::size_t i = 0; i < roster.size(); ++i) {
        if (i == input.peer || i == roster.self() || !matrix.current(i, now)) continue;
        const PeerObservation& observation = matrix.view(i).of[input.peer];
        if (observation.left || !observation.heard_at || observation.incarnation < input.newest)
            continue;
        const Duration error = clock_error(*observation.heard_at, now);
        if (*observation.heard_at - *input.last_known > input.path_limit + error) return false;
    }
    return true;
}

/// True if a member received a goodbye that is newer than every beat that the others heard. A
/// member that missed the goodbye keeps reporting the peer until the path limit, but a peer that
/// has come back has newer beats.
bool has_reported_goodbye(const PeerAssessment& assessment, const Matrix& matrix,
                          const Roster& roster, const VerdictInput& input, Instant now) {
    for (std::size_t i = 0; i < roster.size(); ++i) {
        if (i == input.peer || !matrix.current(i, now)) continue;
        const View& view = matrix.view(i);
        const PeerObservation& observation = view.of[input.peer];
        if (!observation.left || observation.incarnation < input.newest) continue;
        const Instant goodbye_at = observation.heard_at.value_or(view.received - age_max);
        // A goodbye long after the last beat is a replay, unless it was sent while this node was
        // cut off.
        if (observation.heard_at && input.last_known &&
            goodbye_at - std::max(*input.last_known, input.alone_until) > input.path_limit)
            continue;
        if (!assessment.last_heard ||
            *assessment.last_heard <= goodbye_at + clock_error(goodbye_at, now))
            return true;
    }
    return false;
}

/// True if every observer that can testify hears the peer on every path. An observer that stalled,
/// has just started or has an outdated view does not count against the peer. This node must hear
/// the peer itself, and the peer must hear at least one member.
bool fresh_everywhere(const PeerAssessment& assessment, const Matrix& matrix, const Roster& roster,
                      std::size_t peer) {
    const bool heard_here = matrix.view(roster.self()).of[peer].testimony == Testimony::hears;
    const auto is_view_outdated = [&](std::uint8_t index) {
        return matrix.view(index).of[peer].testimony == Testimony::hears;
    };
    return heard_here && !matrix.isolated(peer) &&
           std::all_of(assessment.doubting.begin(), assessment.doubting.end(), is_view_outdated) &&
           std::all_of(assessment.hearing.begin(), assessment.hearing.end(),
                       [&](std::uint8_t index) { return matrix.view(index).of[peer].all_fresh; });
}

Verdict classify(const PeerAssessment& assessment, const Matrix& matrix, const Roster& roster,
                 const VerdictInput& input) {
    const bool heard = !assessment.hearing.empty() || assessment.relayed;
    if (heard) {
        if (!assessment.not_hearing.empty()) return Verdict::partitioned;
        if (input.restarting) return Verdict::degraded;
        return fresh_everywhere(assessment, matrix, roster, input.peer) ? Verdict::alive
                                                                        : Verdict::degraded;
    }
    // An invited member may be powered off or never join, so it cannot be lost.
    if (!roster.joined(input.peer)) return Verdict::unknown;
    // This daemon has started too late for the goodbye. A member that heard the end knows better.
    const auto has_heard_no_goodbye = [&](std::uint8_t index) {
        const PeerObservation& observation = matrix.view(index).of[input.peer];
        return observation.incarnation != Incarnation{} && !observation.left;
    };
    if (input.has_departed && std::none_of(assessment.not_hearing.begin(),
                                           assessment.not_hearing.end(), has_heard_no_goodbye))
        return Verdict::left;
    const bool nothing_known = !assessment.last_heard && !input.ever_heard;
    if (nothing_known && !input.boot_grace_over) return Verdict::unknown;
    const bool majority_misses_it = has_quorum(assessment.not_hearing_votes, assessment.voters);
    if (assessment.quorate && majority_misses_it && assessment.doubting.empty())
        return Verdict::lost;
    return Verdict::suspect;
}

}  // namespace

std::string_view word(Verdict verdict) {
    switch (verdict) {
        case Verdict::unknown: return "unknown";
        case Verdict::alive: return "alive";
        case Verdict::degraded: return "degraded";
        case Verdict::suspect: return "suspect";
        case Verdict::partitioned: return "partitioned";
        case Verdict::lost: return "lost";
        case Verdict::isolated: return "isolated";
        case Verdict::left: return "left";
        case Verdict::hung: return "hung";
        case Verdict::held: return "held";
        case Verdict::fenced: return "fenced";
    }
    return "?";
}

PeerAssessment judge(const Matrix& matrix, const Roster& roster, const VerdictInput& input,
                     Instant now) {
    INQUEST_ASSERT(input.peer != roster.self());
    PeerAssessment assessment;
    assessment.voters = roster.voters();
    assessment.partition_votes = matrix.partition_votes(roster, input.own, now);
    assessment.quorate = has_quorum(assessment.partition_votes, assessment.voters);
    assessment.relayed = input.relayed;
    assessment.restarting = input.restarting;
    collect_testimony(assessment, matrix, roster, input, now);
    const bool left =
        has_local_goodbye(matrix, roster, input, now) ||
        (!assessment.relayed && has_reported_goodbye(assessment, matrix, roster, input, now));
    assessment.verdict = left ? Verdict::left : classify(assessment, matrix, roster, input);
    return assessment;
}

}  // namespace inquest

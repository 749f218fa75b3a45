#include "heartbeat/core/node/wording.hpp"

#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest {

std::vector<std::string> names(const FixedVector<std::uint8_t, members_max>& places,
                               const Roster& roster) {
    std::vector<std::string> result;
    for (std::uint8_t index : places) result.push_back(roster.name(index));
    return result;
}

Explanation explain_cell(const PathStatus& status, const std::string& path,
                         const std::string& detail) {
    Explanation leaf;
    leaf.claim = fmt::format("{}: {}", path, word(status.state));
    if (!detail.empty()) {
        leaf.claim += ", " + detail;
    } else if (status.state == PathState::blind) {
        leaf.claim += fmt::format(" ({})", word(status.reason));
    }
    return leaf;
}

std::string_view testimony_words(Testimony now, Testimony made) {
    switch (now) {
        case Testimony::hears: return "hears it";
        case Testimony::doubts:
            return "is undecided, as no path is fresh and not all have timed out";
        case Testimony::silent: return "reports it silent on every path";
        case Testimony::none: break;
    }
    if (made == Testimony::silent) return "abstains, because it has stalled itself";
    if (made == Testimony::hears) return "abstains, because its last heartbeat from it is too old";
    return "abstains, because it is blind on every path to it";
}

std::string rule_of(const PeerAssessment& assessment, Verdict verdict, const Timing& timing) {
    const int needed = votes_needed(assessment.voters);
    switch (verdict) {
        case Verdict::alive: return "every node hears it on every enabled path";
        case Verdict::degraded:
            return "a late, silent or blind path raises an alert, but no failover while the node "
                   "is heard";
        case Verdict::partitioned:
            return "a node that only some members hear has a network fault, which is never a "
                   "reason to fence";
        case Verdict::lost:
            return fmt::format(
                "a node is lost when no node of the quorate partition hears it and a majority of "
                "all voters reports it silent ({} of {}, needed {})",
                assessment.not_hearing_votes, assessment.voters, needed);
        case Verdict::suspect:
            if (!assessment.doubting.empty()) {
                return fmt::format(
                    "no path is fresh, and the timeout of {} has not expired on every node",
                    format_duration(timing.path_limit));
            }
            if (!assessment.quorate) {
                return fmt::format(
                    "a partition without quorum declares no node lost (this one has {} of {} votes "
                    "and needs {})",
                    assessment.partition_votes, assessment.voters, needed);
            }
            return fmt::format("only {} of {} voters report it silent, and {} are needed",
                               assessment.not_hearing_votes, assessment.voters, needed);
        case Verdict::left: return "it announced a clean stop, and has been silent since";
        case Verdict::unknown:
            return fmt::format("too little evidence yet; the wait ends after boot_grace, {}",
                               format_duration(timing.boot_grace));
        case Verdict::isolated: return "an isolated node declares no other node lost";
        case Verdict::hung:
            return fmt::format(
                "a lost node is hung when its memory, read over RDMA, has not changed for {}",
                format_duration(std::max(timing.path_limit, timing.pulse_limit)));
        case Verdict::held:
            return "fencing is on hold while several nodes are missing or fence.limit is reached, "
                   "because that points to a shared cause";
        case Verdict::fenced:
            return "a node is fenced when a receipt proves that its condemned boot can run no VM";
    }
    return "?";
}

std::vector<std::string> changers(const PeerAssessment& assessment, Verdict verdict,
                                  const std::string& name, const Roster& roster,
                                  const Timing& timing) {
    const int needed = votes_needed(assessment.voters);
    switch (verdict) {
        case Verdict::alive:
            return {
                fmt::format("more than {} without a heartbeat on one path would make it degraded",
                            format_duration(2 * timing.beat_interval))};
        case Verdict::degraded:
            if (assessment.restarting)
                return {fmt::format(
                            "a restarted inquestd, heard on every path for {}, would make it alive",
                            format_duration(timing.path_limit)),
                        fmt::format(
                            "no restart within restart_grace, {}, would make it suspect or lost",
                            format_duration(timing.restart_grace))};
            return {
                fmt::format("{} of heartbeats on every path, at every node, would make it alive",
                            format_duration(timing.path_limit)),
                fmt::format("a node that reports {} silent on every path would make it partitioned",
                            name)};
        case Verdict::partitioned:
            return {
                fmt::format("if {} heard {} on any path, it would be degraded",
                            listing(names(assessment.not_hearing, roster)), name),
                fmt::format("if {} stopped hearing it too, it would be lost, with {} of {} votes",
                            assessment.hearing.empty() ? "the relaying member"
                                                       : listing(names(assessment.hearing, roster)),
                            needed, assessment.voters)};
        case Verdict::lost: {
            const int spare = assessment.not_hearing_votes - needed + 1;
            return {fmt::format("a heartbeat from {} on any path would clear the verdict", name),
                    spare == 1
                        ? "with one vote fewer against it, it would only be suspect"
                        : fmt::format("with {} votes fewer against it, it would only be suspect",
                                      spare)};
        }
        case Verdict::suspect:
            return {fmt::format("a heartbeat from {} would make it degraded", name),
                    assessment.quorate
                        ? fmt::format("{} of {} voters reporting it silent would make it lost",
                                      needed, assessment.voters)
                        : fmt::format("only a partition with {} of {} votes can declare it lost",
                                      needed, assessment.voters)};
        case Verdict::left: return {fmt::format("{} rejoins when its inquestd starts", name)};
        case Verdict::unknown:
            return {fmt::format("a heartbeat from {} would make it alive", name),
                    "no heartbeat within boot_grace would make it suspect or lost"};
        case Verdict::isolated: return {"a heartbeat from any node"};
        case Verdict::hung:
        case Verdict::held:
            return {fmt::format("a heartbeat from {} on any path would clear the verdict", name),
                    fmt::format("{} rejoins after it boots", name)};
        case Verdict::fenced: return {fmt::format("{} rejoins after it boots", name)};
    }
    return {};
}

std::string degraded_headline(const std::string& name, const std::string& faults, bool well,
                              const Timing& timing) {
    if (!faults.empty()) {
        return fmt::format("{} is degraded: it is up, but {}.", name, faults);
    }
    if (!well) return fmt::format("{} is degraded: it is up, but not heard on every path.", name);
    return fmt::format("{} is degraded: all paths have recovered, less than {} ago.", name,
                       format_duration(timing.path_limit));
}

std::string headline(const PeerAssessment& assessment, Verdict verdict, const std::string& name,
                     const Roster& roster) {
    const std::string hearing = assessment.hearing.empty()
                                    ? "a relaying member"
                                    : listing(names(assessment.hearing, roster));
    switch (verdict) {
        case Verdict::degraded: break;  // has a sentence of its own, above
        case Verdict::alive:
            return fmt::format("{} is alive: heard on every path by {}.", name, hearing);
        case Verdict::suspect:
            return fmt::format(
                "{} is suspect: its heartbeats are missing, but no majority has confirmed that.",
                name);
        case Verdict::partitioned:
            return fmt::format(
                "{} is partitioned: {} {} it, {} {} not. The node is up; check the network.", name,
                hearing, assessment.hearing.size() <= 1 ? "hears" : "hear",
                listing(names(assessment.not_hearing, roster)),
                assessment.not_hearing.size() == 1 ? "does" : "do");
        case Verdict::lost:
            return fmt::format(
                "{} is lost: {} of {} voters report it silent, and no node hears it.", name,
                assessment.not_hearing_votes, assessment.voters);
        case Verdict::left: return fmt::format("{} has left: it stopped cleanly.", name);
        case Verdict::unknown:
            return fmt::format("{} is unknown: there is too little evidence yet.", name);
        case Verdict::isolated: return fmt::format("{} is isolated.", name);
        case Verdict::hung:
            return fmt::format(
                "{} is hung: its RDMA adapter answers, but its software makes no progress.", name);
        case Verdict::held:
            return fmt::format("{} is lost and condemned, and its fencing is on hold.", name);
        case Verdict::fenced:
            return fmt::format("{} is fenced: its VMs can safely start elsewhere.", name);
    }
    return "";
}

Explanation explain_last_beat(std::optional<Instant> last, const std::string& name, Instant now) {
    Explanation heard;
    if (!last) {
        heard.claim = fmt::format(
            "no node of this partition has heard {} since its own inquestd started", name);
        return heard;
    }
    heard.claim = fmt::format("last heartbeat from {}", name);
    heard.instant = last;
    heard.age = now - *last;
    return heard;
}

Explanation explain_failover(Instant due, Duration wait, bool armed, Instant now) {
    Explanation next;
    const std::string silence = format_duration(wait) + " of unanimous silence";
    next.instant = due;
    if (armed) {
        next.claim = now < due
                         ? fmt::format("it is condemned after {}, in {}", silence,
                                       format_duration(due - now))
                         : fmt::format(
                               "this node has called for its condemnation after {}, {} ago; the "
                               "coordinator must propose it, and a majority must commit it",
                               silence, format_duration(now - due));
        return next;
    }
    next.claim = now < due
                     ? fmt::format(
                           "this cluster only observes; an armed one would condemn it after {}, "
                           "in {}",
                           silence, format_duration(due - now))
                     : fmt::format(
                           "this cluster only observes; an armed one would have condemned it "
                           "after {}, {} ago",
                           silence, format_duration(now - due));
    return next;
}

}  // namespace inquest

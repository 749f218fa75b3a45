// Why a verdict is what it is: Node::explain and the reasons in transitions.
//
// The tree goes from the verdict over the testimony to their single paths. Every sentence can be
// read aloud; figures carry their limit, so that the reader sees how far it was from another word.
#include "heartbeat/core/detector/fault_side.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/node/supervisor_beats.hpp"
#include "heartbeat/core/node/wording.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

constexpr const char* not_off =
    "it sends heartbeats although a fence device reported it off; check that the device works and "
    "controls this machine";

std::string why_still_fenced(const KnownCondemnation& known) {
    if (known.receipt != Receipt::storage_cut) return not_off;
    return "it is up, but fenced from its storage; reboot it";
}

constexpr const char* two_machines =
    "two machines run under this name, and the copy's beats are refused; switch the copy off, or "
    "run `inquest reset-node` on it";

bool is_bad(const PathStatus& status) {
    return status != off_status && status.state != PathState::fresh;
}

/// The same fault on several paths is told once: `cut n3->n1 on lan-a and lan-b`.
class FaultList {
 public:
    void add(std::string fault, const std::string& path) {
        const std::string suffix = " on " + path;
        if (!fault.ends_with(suffix)) return entries_.push_back({std::move(fault), {}});
        fault.resize(fault.size() - suffix.size());
        for (Entry& entry : entries_) {
            if (entry.fault == fault && !entry.paths.empty()) return entry.paths.push_back(path);
        }
        entries_.push_back({std::move(fault), {path}});
    }

    std::vector<std::string> sentences() const {
        std::vector<std::string> lines;
        lines.reserve(entries_.size());
        for (const Entry& entry : entries_) {
            lines.push_back(entry.paths.empty() ? entry.fault
                                                : entry.fault + " on " + listing(entry.paths));
        }
        return lines;
    }

 private:
    struct Entry {
        std::string fault;
        std::vector<std::string> paths;  ///< empty: `fault` says it all
    };
    std::vector<Entry> entries_;
};

}  // namespace

/// The faults that make this peer's paths less than fresh, each with the side that it is on.
std::string Node::faults(std::size_t index, Instant now) const {
    FaultList found;
    for (std::size_t path = 0; path < roster_.path_count(); ++path) {
        bool concerned = false;
        for (std::size_t observer = 0; observer < roster_.size(); ++observer) {
            const auto& cells = matrix_.view(observer).of[index].cells;
            if (observer == index || !matrix_.current(observer, now) || path >= cells.size())
                continue;
            concerned = concerned || is_bad(cells[path]);
        }
        concerned = concerned || (matrix_.current(index, now) && matrix_.isolated(index));
        if (!concerned) continue;
        if (std::string text = fault_on(path, now); !text.empty()) {
            found.add(std::move(text), roster_.path_name(path));
        }
    }
    return join(found.sentences(), "; ");
}

/// The faults of all paths.
std::vector<std::string> Node::faults(Instant now) const {
    FaultList found;
    for (std::size_t path = 0; path < roster_.path_count(); ++path) {
        if (std::string text = fault_on(path, now); !text.empty()) {
            found.add(std::move(text), roster_.path_name(path));
        }
    }
    return found.sentences();
}

/// What the matrix says of one path, with what this node knows of its own half.
std::string Node::fault_on(std::size_t path, Instant now) const {
    std::string text = sentence(fault_side(path, matrix_, roster_, now), path, roster_);
    if (!sides_[path].broken) return text;
    if (text.empty()) text = roster_.path_name(path) + " is down on this node";
    if (text.ends_with(')')) return text.insert(text.size() - 1, ", " + sides_[path].reason);
    return fmt::format("{} ({})", text, sides_[path].reason);
}

/// The newest beat that anybody told of, or that came here by relay.
std::optional<Instant> Node::newest_beat(const Peer& peer) {
    return std::max(peer.assessment.last_heard, peer.evidence.last_relayed());
}

std::string Node::verdict_reason(std::size_t index, Instant now) const {
    const Peer& peer = peers_[index];
    const PeerAssessment& assessment = peer.assessment;
    const auto newest = newest_beat(peer);
    const std::string last =
        newest ? "last beat " + format_duration(now - *newest) + " ago" : "never heard";
    switch (peer.verdict) {
        case Verdict::unknown:
            return roster_.joined(index) ? "" : "invited, and has not joined yet";
        case Verdict::isolated:
        case Verdict::alive:
            if (has_duplicate(index)) return two_machines;
            return contradicts_fence_device(index) ? why_still_fenced(*condemnation(index)) : "";
        case Verdict::left: return "stopped cleanly";
        case Verdict::degraded: {
            if (has_duplicate(index)) return two_machines;
            if (contradicts_fence_device(index)) return why_still_fenced(*condemnation(index));
            if (assessment.restarting) return "daemon-restart: inquestd has died, the node is up";
            std::string text = faults(index, now);
            if (!text.empty()) return text;
            return peer.well_since ? "recovering" : unsettled(index, now);
        }
        case Verdict::partitioned: {
            const std::vector<std::string> deaf = names(assessment.not_hearing, roster_);
            std::vector<std::string> hearing = names(assessment.hearing, roster_);
            if (hearing.empty()) hearing.push_back("a relaying member");
            return fmt::format("{} {} not hear it, {} {}", listing(deaf),
                               deaf.size() == 1 ? "does" : "do", listing(hearing),
                               hearing.size() == 1 ? "does" : "do");
        }
        case Verdict::suspect:
            return assessment.quorate ? "not responding, " + last : "no quorum here, " + last;
        case Verdict::lost:
            return fmt::format(
                "{}{} of {} voters report it silent, {}{}",
                peer.shown_verdict == Verdict::hung
                    ? "its RDMA adapter answers, but its software makes no progress; "
                    : "",
                assessment.not_hearing_votes, assessment.voters, last,
                peer.refused_as.empty() ? "" : "; its beats arrive and are refused");
        case Verdict::hung:
        case Verdict::held:
        case Verdict::fenced: break;  // made of a verdict, and none of their own
    }
    return "";
}

/// What keeps a peer from being well where no path has a fault: beats that are late, or a path that
/// nobody has heard yet.
std::string Node::unsettled(std::size_t index, Instant now) const {
    std::vector<std::string> late;
    std::vector<std::string> unheard;
    for (std::size_t path = 0; path < roster_.path_count(); ++path) {
        for (std::size_t observer = 0; observer < roster_.size(); ++observer) {
            const auto& cells = matrix_.view(observer).of[index].cells;
            if (observer == index || !matrix_.current(observer, now) || path >= cells.size())
                continue;
            const std::string where = roster_.path_name(path) + " at " + roster_.name(observer);
            if (cells[path].state == PathState::late) late.push_back(where);
            if (cells[path].reason == BlindReason::not_heard_yet) unheard.push_back(where);
        }
    }
    if (!late.empty()) return "beats are late on " + listing(late);
    if (!unheard.empty()) return "not heard yet on " + listing(unheard);
    return "not heard on every path";
}

std::string Node::verdict_facts(std::size_t index, Instant now) const {
    const Peer& peer = peers_[index];
    if (peer.verdict != Verdict::suspect && peer.verdict != Verdict::lost) return "";
    std::size_t fresh = 0;
    std::size_t all = 0;
    for (const PathStatus& status : peer.evidence.cells()) {
        all += status != off_status ? 1 : 0;
        fresh += status.state == PathState::fresh ? 1 : 0;
    }
    const auto last = newest_beat(peer);
    return fmt::format("paths={}/{} votes={}/{} last_beat={}", fresh, all,
                       peer.assessment.not_hearing_votes, peer.assessment.voters,
                       last ? format_duration(now - *last) : "never");
}

std::optional<Explanation> Node::explain(std::string_view member, Instant now) const {
    const auto index = roster_.index_of(member);
    if (!index) return std::nullopt;
    return *index == roster_.self() ? explain_self(now) : explain_peer(*index, now);
}

Explanation Node::explain_peer(std::size_t index, Instant now) const {
    const Peer& peer = peers_[index];
    const std::string& name = roster_.name(index);
    const std::string where = faults(index, now);
    // The verdict may be older than this instant's finding only while this node woke late.
    Explanation root;
    const bool restarting = peer.verdict == Verdict::degraded && peer.assessment.restarting;
    root.claim = restarting ? fmt::format(
                                  "{} is degraded: its inquestd has died, but its keeper reports "
                                  "that the node is up.",
                                  name)
                 : peer.verdict == Verdict::degraded
                     ? degraded_headline(name, where, peer.well_since.has_value(), timing_)
                     : headline(peer.assessment, peer.shown_verdict, name, roster_);
    if (const auto since = peer.evidence.frozen_since();
        since && peer.shown_verdict == Verdict::hung)
        root.claim = fmt::format(
            "{} is hung: its RDMA adapter answers, but its software has made no progress for {}.",
            name, format_duration(now - *since));
    root.instant = peer.shown_since();
    root.age = now - peer.shown_since();
    root.rule = rule_of(peer.assessment, peer.shown_verdict, timing_);
    if (restarting) {
        root.rule = fmt::format(
            "a keeper's heartbeats count for restart_grace, {}, once in {}; they renew no lease",
            format_duration(timing_.restart_grace), format_duration(supervisor_rest));
    } else if (peer.verdict == Verdict::degraded && where.empty() && peer.well_since) {
        root.rule = fmt::format("a node is alive again after {} without a fault",
                                format_duration(timing_.path_limit));
    }
    root.would_have_changed_it =
        changers(peer.assessment, peer.shown_verdict, name, roster_, timing_);

    root.because.push_back(explain_last_beat(newest_beat(peer), name, now));
    if (!peer.refused_as.empty()) {
        const PeerEvidence& evidence = peer.evidence;
        Explanation refused;
        refused.claim = fmt::format(
            "its beats arrive and are refused: they say {}, and {}.{} has been heard; its boot "
            "file was lost or restored, so write `incarnation = {}` into it and restart its "
            "inquestd",
            peer.refused_as, evidence.incarnation().value, evidence.session().value,
            evidence.incarnation().value + 1);
        root.because.push_back(std::move(refused));
    }
    for (std::size_t observer = 0; observer < roster_.size(); ++observer) {
        if (observer == index || !matrix_.view(observer).present) continue;
        root.because.push_back(explain_testifier(observer, index, now));
    }
    if (peer.verdict == Verdict::partitioned && !where.empty()) {
        Explanation side;
        side.claim = "network fault: " + where;
        root.because.push_back(std::move(side));
    }
    if (hang_deadline(index) < silent_since(peer) + limits_.condemn)
        root.because.push_back({.claim = "it was seen to hang, so the wait ends a second after its "
                                         "watchdog's timeout, before condemn_after"});
    if (is_condemned(index, peer.evidence.incarnation())) {
        root.because.push_back(explain_condemnation(index, now));
    } else if (peer.verdict == Verdict::lost) {
        // A node that was never heard is lost only when boot_grace is over.
        const Instant due = std::max(peer.since, silence_deadline(index));
        if (!peer.evidence.ever_heard())
            root.because.push_back(
                {.claim = fmt::format("this inquestd has not heard it since it started, so the "
                                      "silence counts only from the end of boot_grace, {}",
                                      format_duration(timing_.boot_grace))});
        const Duration wait =
            std::min(timing_.condemn_after, silence_deadline(index) - silent_since(peer));
        root.because.push_back(explain_failover(due, wait, ledger_.armed, now));
    } else if (auto reach = explain_reach(index, now)) {
        root.because.push_back(std::move(*reach));
    }
    return root;
}

Explanation Node::explain_testifier(std::size_t observer, std::size_t index, Instant now) const {
    const View& view = matrix_.view(observer);
    const PeerObservation& observation = view.of[index];
    const bool here = observer == roster_.self();
    Explanation testifier;
    std::string who = roster_.name(observer);
    if (here) {
        who += " (this node)";
    } else {
        const auto via = roster_.index_of(view.via);
        who += fmt::format(" (its view is {} old{})", format_duration(now - view.received),
                           via ? ", relayed by " + roster_.name(*via) : "");
    }
    if (!here && !matrix_.current(observer, now)) {
        testifier.claim = view.left ? fmt::format("{} has left and does not count", who)
                                    : fmt::format("{} is unreachable and does not count", who);
        return testifier;
    }
    const Incarnation newest = peers_[index].evidence.incarnation();
    const Testimony testimony = matrix_.says(observer, index, newest, now);
    testifier.claim = fmt::format("{} {}", who, testimony_words(testimony, observation.testimony));
    if (observation.left) testifier.claim += "; it saw the clean stop";
    testifier.instant = observation.heard_at;
    if (observation.heard_at) testifier.age = now - *observation.heard_at;
    for (std::size_t path = 0; path < observation.cells.size(); ++path) {
        if (observation.cells[path] == off_status) continue;
        const std::string detail = here ? peers_[index].evidence.reason(path, now, sides_) : "";
        testifier.because.push_back(
            explain_cell(observation.cells[path], roster_.path_name(path), detail));
    }
    return testifier;
}

Explanation Node::explain_self(Instant now) const {
    const std::string& name = roster_.name(roster_.self());
    const int votes = matrix_.partition_votes(roster_, identity_.incarnation, now);
    Explanation root;
    root.instant = self_since_;
    root.age = now - self_since_;
    if (self_verdict_ == Verdict::isolated) {
        root.claim =
            fmt::format("{} (this node) is isolated: it receives no heartbeats on any path.", name);
        root.rule =
            "an isolated node declares no other node lost, because the fault may be its own";
        root.would_have_changed_it = {"a heartbeat from any node, on any path"};
    } else {
        root.claim = fmt::format("{} (this node) runs: incarnation {}, session {}.", name,
                                 identity_.incarnation.value, identity_.session.value);
        root.rule = fmt::format("its partition has {} of {} votes, needed {}: {}", votes,
                                roster_.voters(), votes_needed(roster_.voters()),
                                has_quorum(votes, roster_.voters()) ? "quorate" : "no quorum");
    }
    if (is_condemned(roster_.self(), identity_.incarnation))
        root.because.push_back(explain_condemnation(roster_.self(), now));
    root.because.push_back(explain_lease(now));
    if (watchdog_) root.because.push_back(explain_watchdog(now));
    for (std::size_t path = 0; path < sides_.size(); ++path) {
        if (!on_path(path)) continue;
        const LocalSide& local_side = sides_[path];
        Explanation leaf;
        leaf.claim =
            local_side.broken ? fmt::format("{}: {}", roster_.path_name(path), local_side.reason)
            : local_side.heard_anyone
                ? fmt::format("{}: last heartbeat received {} ago", roster_.path_name(path),
                              format_duration(now - local_side.last_heard_anyone))
                : fmt::format("{}: no heartbeat received yet", roster_.path_name(path));
        root.because.push_back(std::move(leaf));
    }
    if (stalls_.count > 0) {
        Explanation leaf;
        leaf.claim =
            stalls_.count == 1
                ? fmt::format("this node woke late once, by {}", format_duration(stalls_.longest))
                : fmt::format("this node woke late {} times, {} in all, at worst {}", stalls_.count,
                              format_duration(stalls_.total), format_duration(stalls_.longest));
        if (gate_.cannot_testify()) leaf.claim += "; it cannot testify now";
        root.because.push_back(std::move(leaf));
    }
    return root;
}

}  // namespace inquest

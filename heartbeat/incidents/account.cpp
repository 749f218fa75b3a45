#include "heartbeat/incidents/account.hpp"

#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace inquest::incidents {
namespace {

/// Two marks of a downtime that begin so close together are two measurements of it.
constexpr Duration same_downtime_within = std::chrono::seconds(1);
/// A node writes a sign of life this often; see daemon/events/run_file.hpp.
constexpr Duration sign_of_life_interval = std::chrono::seconds(10);

/// A VM that has run elsewhere after its node's fault was reassigned.
void add_failovers(std::vector<NodeFault>& faults, const std::vector<Downtime>& downtimes) {
    for (const Downtime& one : downtimes) {
        if (one.cause != "node" || one.new_node.empty() || one.new_node == one.node) continue;
        const auto fault = std::find_if(faults.rbegin(), faults.rend(), [&](const NodeFault& each) {
            return each.node == one.node && each.begin <= one.end;
        });
        if (fault != faults.rend() && fault->end.value_or(Wall::max()) >= one.begin)
            fault->new_owners[one.vm] = one.new_node;
    }
}

/// The node has stopped within one interval of its last sign of life, at best when the gap began.
Wall stop_time(const Absence& away, Wall gap_begin) {
    return std::clamp(gap_begin, away.last.since, away.last.since + sign_of_life_interval);
}

/// "n2 and n3 were off, and later n4".
std::string off_text(const std::vector<std::string>& first, const std::vector<std::string>& later) {
    if (first.empty()) return later.empty() ? "" : "later " + off_text(later, {});
    return listing(first) + (first.size() == 1 ? " was off" : " were off") +
           (later.empty() ? "" : ", and later " + listing(later));
}

}  // namespace

Account::Account(const VmHistory& history, Wall now) : now_(now) {
    std::vector<const VmHistory::Record*> of_vms;
    for (const auto* one : history.counted(now)) {
        if (const auto note = note_in(one->second.mark))
            take_note(*note, one->second.written);
        else
            of_vms.push_back(&one->second);
    }
    for (const VmHistory::Record* one : of_vms) take_state(one->mark, one->written);
    for (Gap& gap : gaps_) {
        for (const std::string& node : gap.members) {
            if (const auto away = absence(node, gap.noted, gap.end))
                gap.begin = std::max(gap.begin, away->first.since);
        }
    }
    std::map<std::string, const Event*> previous;
    for (Event& verdict : verdicts_) {
        const Event* last = std::exchange(previous[verdict.peer], &verdict);
        if (last != nullptr && last->to == word(Verdict::unknown)) date_in_gap(verdict, last->time);
    }
    for (auto& [vm, states] : states_) {
        for (std::size_t i = 1; i < states.size(); ++i)
            date_in_gap(states[i], states[i - 1].since,
                        i + 1 < states.size() ? states[i + 1].since : now);
    }
}

std::optional<Wall> Account::halt_of(std::uint64_t vm, Wall begin, Wall end) const {
    const auto all = last_seen_.find(vm);
    if (all == last_seen_.end()) return std::nullopt;
    const auto first = all->second.lower_bound(begin);
    return first != all->second.end() && *first < end ? std::optional(*first) : std::nullopt;
}

void Account::take_state(VmMark mark, Wall written) {
    std::vector<VmMark>& states = states_[mark.vm];
    // A VM that its node halted in a gap may run again before the coordinator looks.
    if (!states.empty() && states.back().state == "unknown" && mark.state == "running" &&
        halt_of(mark.vm, states.back().since, written)) {
        states.back().state = "node";
        mark.since = written;
    }
    if (!states.empty() && states.back().is_down() && mark.is_down() &&
        mark.since - states.back().since < same_downtime_within)
        states.pop_back();
    while (!states.empty() && states.back().since >= mark.since) states.pop_back();
    if (states.empty() || states.back().state != mark.state) states.push_back(mark);
    states.back().name = mark.name;
}

void Account::take_note(const HistoryNote& note, Wall written) {
    using Kind = HistoryNote::Kind;
    if (note.kind == Kind::verdict) {
        origin_ = origin_.value_or(written);
        take_verdict(note);
    } else if (note.kind == Kind::fence) {
        verdicts_.push_back(
            {.time = note.since, .kind = "agreed", .to = "accepted", .facts = note.detail});
    } else if (note.kind == Kind::part) {
        std::vector<NodeFault>& faults = parts_[note.subject];
        const Wall since = std::max(note.since, faults.empty() ? Wall{} : faults.back().begin);
        if (!faults.empty() && !faults.back().end) {
            faults.back().end = since;
            if (!gaps_.empty() && gaps_.back().end == since)
                faults.back().reason = "nobody recorded its return";
        }
        if (note.state.empty()) return;
        faults.push_back({.node = note.detail,
                          .verdict = std::string(word(Verdict::degraded)),
                          .latest = note.state,
                          .begin = faults.empty() ? since : std::max(since, *faults.back().end),
                          .part = note.subject});
    } else if (note.kind == Kind::presence) {
        std::vector<Absence>& all = absences_[note.subject];
        const bool is_open = !all.empty() && !all.back().end;
        if (note.state != "present")
            (is_open ? all.back() : all.emplace_back(Absence{note, note})).last = note;
        else if (is_open)
            all.back().end = note.since;
    } else if (note.kind == Kind::gap) {
        const Wall begin = std::min(parse_wall(note.state).value_or(note.since), note.since);
        Gap& gap = gaps_.emplace_back(Gap{begin, begin, note.since, {}});
        for (const auto& member : members_) gap.members.insert(member.first);
    } else if (note.kind == Kind::place) {
        places_[vm_of(note)][note.since] = note.state;
    } else if (note.kind == Kind::last_seen) {
        last_seen_[vm_of(note)].insert(note.since);
    }
}

/// A new coordinator dates its verdicts as it has seen them, which may be before the last note.
void Account::take_verdict(const HistoryNote& note) {
    Wall& time = members_[note.subject];
    time = std::max({time, note.since, *origin_});
    Event& event = verdicts_.emplace_back(Event{.time = time,
                                                .peer = note.subject,
                                                .kind = "verdict",
                                                .to = note.state,
                                                .reason = note.detail});
    if (!note.state.empty()) return;
    event.kind = "agreed";
    event.to = "accepted";
    event.facts = "entry=removed " + fact_text("node", note.subject);
    members_.erase(note.subject);
}

std::optional<Absence> Account::absence(const std::string& node, Wall begin, Wall end) const {
    const auto all = absences_.find(node);
    if (all == absences_.end()) return std::nullopt;
    const auto last = std::find_if(all->second.rbegin(), all->second.rend(),
                                   [&](const Absence& one) { return one.first.since < end; });
    if (last == all->second.rend() || (last->end && *last->end <= begin)) return std::nullopt;
    return *last;
}

const Account::Gap* Account::gap_at(Wall time) const {
    const auto gap = std::ranges::find_if(gaps_, [&](const Gap& one) {
        return one.noted - sign_of_life_interval <= time && time < one.end;
    });
    return gap == gaps_.end() ? nullptr : &*gap;
}

std::string Account::place_at(std::uint64_t vm, Wall time) const {
    const auto all = places_.find(vm);
    if (all == places_.end()) return "";
    const auto next = all->second.upper_bound(time);
    return next == all->second.begin() ? "" : std::prev(next)->second;
}

/// The coordinator has dated the downtime by its own absence. The VM's node knows better.
void Account::date_in_gap(VmMark& down, Wall earliest, Wall latest) const {
    const Gap* gap = gap_at(down.since);
    if (down.state != "node" || gap == nullptr || down.since < gap->noted || latest < gap->end)
        return;
    Wall since = gap->begin;
    const std::optional<Wall> halt = halt_of(down.vm, gap->noted, latest);
    if (const auto host = absence(place_at(down.vm, down.since), gap->noted, gap->end)) {
        if (halt || host->last.state == "isolated") down.state = "quorum";
        if (host->last.state == "left") down.state = "move";
        if (host->last.state != "isolated") since = stop_time(*host, since);
        // The others may have missed the host before they lost the quorum.
        for (const Event& verdict : verdicts_) {
            const bool is_missed = verdict.peer == host->last.subject && severity(verdict.to) > 0;
            if (is_missed && host->last.state == "off" && verdict.time >= host->last.since)
                since = std::min(since, verdict.time);
        }
    }
    down.since = std::max(earliest, std::min(halt.value_or(since), latest));
}

/// A coordinator that has booted in a gap misses a node only later, but it has been out since then.
void Account::date_in_gap(Event& verdict, Wall unknown_since) const {
    const Gap* gap = gap_at(unknown_since - Duration(1));
    if (gap == nullptr || severity(verdict.to) < severity(word(Verdict::suspect))) return;
    const auto away = absence(verdict.peer, gap->noted, gap->end);
    if (!fault_of(*gap) || (away && away->last.state == "left")) return;
    verdict.time = std::min(verdict.time, away ? stop_time(*away, gap->begin) : gap->begin);
}

std::vector<Downtime> Account::downtimes() const {
    std::vector<Downtime> all;
    for (const auto& [vm, states] : states_) {
        for (auto state = states.begin(); state != states.end(); ++state) {
            if (!state->is_down()) continue;
            Downtime& one = all.emplace_back(Downtime{.vm = state->name,
                                                      .node = place_at(vm, state->since),
                                                      .cause = state->state,
                                                      .begin = state->since});
            const auto next = std::next(state);
            if (next != states.end()) one.end = next->since;
            if (one.end && next->state == "running") one.new_node = place_at(vm, *one.end);
            const Gap* gap = gap_at(one.begin);
            // A guard reports that a storage answers again only when that has held for a while.
            one.is_exact = (gap == nullptr || one.end.value_or(now_) < gap->end) &&
                           (one.cause != "storage" || !one.end);
        }
    }
    std::ranges::stable_sort(all, {}, &Downtime::begin);
    return all;
}

/// Nothing if the quorum has ended because a node left in good order.
std::optional<NodeFault> Account::fault_of(const Gap& gap) const {
    std::vector<Silence> off;
    std::vector<std::string> first, later;
    for (const std::string& node : gap.members) {
        const auto away = absence(node, gap.noted, gap.end);
        if (!away) continue;
        if (away->first.state == "left" && gap.begin - away->first.since < sign_of_life_interval)
            return std::nullopt;
        if (away->last.state != "off") continue;
        (away->first.state == "off" ? first : later).push_back(node);
        off.push_back({.peer = node,
                       .begin = stop_time(*away, gap.begin),
                       .end = away->end,
                       .was_off = true});
    }
    const bool is_all = !first.empty() && first.size() == gap.members.size();
    return NodeFault{
        .verdict = std::string(word(first.empty() ? Verdict::isolated : Verdict::lost)),
        .latest = is_all ? "down" : "without a quorum",
        .reason = is_all ? "all nodes lost power or were reset" : off_text(first, later),
        .begin = gap.begin,
        .end = gap.end,
        .part = "the cluster",
        .nodes_off = off};
}

std::vector<Incident> Account::incidents(const std::vector<Event>& own, Wall since) const {
    const Wall origin = origin_.value_or(Wall::max());
    std::vector<Event> events(own.begin(), std::ranges::find_if(own, [&](const Event& one) {
                                  return one.time >= origin;
                              }));
    std::vector<Downtime> down = downtimes_of(events);
    if (origin_) std::erase_if(down, [](const Downtime& one) { return !one.end; });
    events.insert(events.end(), verdicts_.begin(), verdicts_.end());
    const auto away = own.empty() ? std::nullopt : absence(own.back().observer, now_, now_);
    if (away && origin_)
        std::ranges::copy_if(own, std::back_inserter(events), [&](const Event& one) {
            return one.time >= away->first.since - blip_max;
        });

    std::vector<NodeFault> faults = faults_of(events);
    std::vector<Downtime> shared = downtimes();
    std::erase_if(shared, [&](const Downtime& one) { return one.end.value_or(now_) < origin; });
    add_failovers(faults, shared);
    for (const Gap& gap : gaps_) {
        // Without the verdicts of its time, an orderly restart would look like a fault.
        if (gap.end < origin) continue;
        if (const auto fault = fault_of(gap)) faults.push_back(*fault);
    }
    for (const auto& [part, some] : parts_) faults.insert(faults.end(), some.begin(), some.end());
    if (origin_) std::ranges::stable_sort(faults, {}, &NodeFault::begin);
    down.insert(down.end(), shared.begin(), shared.end());
    std::ranges::stable_sort(down, {}, &Downtime::begin);

    std::vector<Incident> all = incidents_of(faults, down, own);
    std::erase_if(all, [&](const Incident& one) { return one.end && *one.end < since; });
    for (Incident& one : all) {
        if (one.begin >= origin) one.lossy_paths.clear();
    }
    return all;
}

}  // namespace inquest::incidents

#include "heartbeat/daemon/node/history_feed.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/event_facts.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace inquest::daemon {
namespace {

/// The meter's figures hold across a pause of this length, such as an election.
constexpr Duration bridged_pause_max = std::chrono::seconds(60);
/// A node that has not measured for so long is away.
constexpr Duration away_after = std::chrono::seconds(5);
/// A node that returns may take itself for the coordinator for a moment.
constexpr Duration followed_min = std::chrono::seconds(1);
/// A coordinator that is cut off suspects all others, until it notices that it has no quorum.
constexpr Duration verdict_delay = std::chrono::seconds(2);
/// The paths of a node that boots or dies are blamed for a moment.
constexpr Duration part_delay = std::chrono::seconds(3);
/// A VM is noted as halted once it has not run for so long.
constexpr Duration unseen_min = std::chrono::seconds(3);
/// From this level on, every coordinator writes notes.
constexpr inquest::Level notes_level = 5;

using incidents::HistoryNote;
using NoteKind = HistoryNote::Kind;

std::uint64_t history_id(const VmUuid& uuid) {
    std::string bytes;
    for (const auto byte : uuid) bytes += static_cast<char>(byte);
    return incidents::history_hash(bytes);
}

incidents::VmMark downtime_mark(const guests::DowntimeMeter::Change& change, Wall now) {
    return {history_id(change.uuid), change.vm, std::string(change.cause),
            now - std::chrono::floor<std::chrono::milliseconds>(change.length)};
}

/// A node that is degraded for its paths is well: health names the part that has failed.
std::optional<HistoryNote> note_of(const Transition& event, Wall time) {
    if (event.kind == Transition::Kind::agreed) {
        const std::string_view entry = fact(event.facts, "entry");
        if (entry != word(EntryFact::self_fenced) &&
            (entry != word(EntryFact::fence_result) || fact(event.facts, "result") != "done"))
            return std::nullopt;
        return HistoryNote{NoteKind::fence, event.peer, "done", event.facts, time};
    }
    if (event.to == word(Verdict::partitioned) || fact(event.facts, "storage") == "silent")
        return HistoryNote{NoteKind::verdict, event.peer, event.to, event.reason, time};
    const bool is_well = event.to == word(Verdict::degraded);
    return HistoryNote{NoteKind::verdict, event.peer, is_well ? "alive" : event.to, "", time};
}

bool is_halted(const ClusterState& state, const GuardedVm& vm, const guests::VmView& view,
               Instant now) {
    if (!is_owned(state, vm)) return true;
    const wire::VmStatus* seen = view.vm(vm.owner->member, vm.uuid, now);
    return seen != nullptr && seen->state != wire::VmState::running &&
           seen->state != wire::VmState::unknown;
}

}  // namespace

void HistoryFeed::take(const std::vector<Transition>& events,
                       const std::vector<health::FailedPart>& parts, const Clocks& clocks) {
    for (const Transition& event : events) {
        if (const auto note = note_of(event, wall_of(event.when, clocks)))
            held_.push_back({*note, clocks.now});
    }
    auto known = std::exchange(parts_, {});
    if (is_away_) return static_cast<void>(release(clocks.now));
    for (const health::FailedPart& part : parts) {
        const HistoryNote note{NoteKind::part, part.name, part.state, part.node,
                               wall_of(clocks.now, clocks)};
        const auto last = known.find(part.name);
        const bool goes_on = last != known.end() && last->second.note.state == part.state;
        parts_.try_emplace(part.name, goes_on ? last->second : Held{note, clocks.now});
    }
    if (parts_.size() < known.size()) survey_due_ = clocks.now;
}

/// Returns the held notes that are news.
std::vector<HistoryNote> HistoryFeed::release(Instant until) {
    std::vector<HistoryNote> news;
    for (; !held_.empty() && held_.front().at <= until; held_.pop_front()) {
        const HistoryNote& note = held_.front().note;
        if (note.kind == NoteKind::verdict) {
            HistoryNote& last = verdicts_[note.subject];
            if (last.state == note.state) continue;
            last = note;
        }
        news.push_back(note);
    }
    return news;
}

void HistoryFeed::add_faults(const ClusterState& state, Instant now,
                             incidents::VmSurvey& seen) const {
    for (const AgreedMember& member : state.members) {
        const HistoryNote unknown{NoteKind::verdict, member.name, "unknown", "", seen.time};
        const auto known = verdicts_.find(member.name);
        seen.notes.push_back(known == verdicts_.end() ? unknown : known->second);
    }
    for (const auto& [name, part] : parts_) {
        if (now - part.at >= part_delay) seen.notes.push_back(part.note);
    }
}

void HistoryFeed::survey(const guests::DowntimeMeter& meter,
                         const std::vector<guests::DowntimeMeter::Change>& changes,
                         const Clocks& clocks) {
    if (!measured_at_ || clocks.now - *measured_at_ > bridged_pause_max)
        watching_since_ = clocks.now;
    measured_at_ = clocks.now;
    std::vector<HistoryNote> news = release(clocks.now - verdict_delay);
    const AgreementRunner* runner = membership_.runner();
    if (runner == nullptr) return;
    const agreement::Agreement& agreement = runner->agreement();
    const ClusterState& state = agreement.state();
    std::erase_if(verdicts_, [&](const auto& one) {
        return std::ranges::count(state.members, one.first, &AgreedMember::name) == 0;
    });
    if (followed_ != agreement.coordinator() || followed_ == no_member_id)
        followed_since_ = clocks.now;
    followed_ = agreement.coordinator();
    const bool has_settled = clocks.now - followed_since_ >= followed_min;
    if (followed_ != self_ && has_settled) is_away_ = false;
    if (followed_ != self_ || !agreement.is_caught_up()) return halted_.clear();
    const bool is_due = !changes.empty() || !news.empty() || state.index != surveyed_index_ ||
                        clocks.now >= survey_due_;
    if (!is_away_ && !is_due) return;
    for (const GuardedVm& vm : state.vms.list) {
        if (is_halted(state, vm, runner->vm_view(), clocks.now))
            halted_.insert(history_id(vm.uuid));
    }
    if (is_away_ && !has_settled) return;
    incidents::VmSurvey seen{.time = wall_of(clocks.now, clocks),
                             .watched = clocks.now - watching_since_,
                             .follows_gap = std::exchange(is_away_, false),
                             .node = guests::name_of(state, self_),
                             .notes = std::move(news),
                             .halted = std::exchange(halted_, {})};
    add_faults(state, clocks.now, seen);
    surveyed_index_ = state.index;
    survey_due_ = clocks.now + std::chrono::seconds(2);
    for (const auto& change : changes) {
        if (change.state != "down") seen.ended.push_back(downtime_mark(change, seen.time));
    }
    for (const GuardedVm& vm : state.vms.list) {
        incidents::VmMark mark{history_id(vm.uuid), "", "", seen.time};
        const auto current = meter.current(state, vm.uuid, clocks.now);
        if (current && current->state == "down")
            mark = downtime_mark(*current, seen.time);
        else if (current || vm.target_role == TargetRole::stopped)
            mark.state = word(vm.target_role);
        mark.name = vm.name;
        if (mark.state == "running" && vm.owner)
            seen.notes.push_back({NoteKind::place, std::to_string(mark.vm),
                                  guests::name_of(state, vm.owner->member),
                                  std::to_string(vm.epoch), seen.time});
        seen.vms.push_back(std::move(mark));
    }
    if (state.level < notes_level) seen.notes.clear();
    event_log_.share({.survey = std::move(seen)});
}

std::vector<HistoryNote> HistoryFeed::own_notes(const AgreementRunner& runner,
                                                const Clocks& clocks) {
    const ClusterState& state = runner.agreement().state();
    const std::string name = guests::name_of(state, self_);
    const bool is_isolated = measured_at_ && clocks.now - *measured_at_ > away_after;
    if (is_isolated) {
        is_away_ = true;
        followed_ = no_member_id;
    }
    if (state.level < notes_level) return {};
    if (!is_away_) return {{NoteKind::presence, name, "present", "", wall_of(clocks.now, clocks)}};
    std::vector<HistoryNote> notes;
    if (is_isolated)
        notes.push_back({NoteKind::presence, name, "isolated", "", wall_of(*measured_at_, clocks)});
    for (const GuardedVm& vm : state.vms.list) {
        const auto age = runner.vm_view().since_seen(vm.uuid, clocks.now);
        if (!vm.owner || vm.owner->member != self_ || !age || *age < unseen_min ||
            *age > 10 * unseen_min || !is_halted(state, vm, runner.vm_view(), clocks.now))
            continue;
        // The state tells one such note from the next.
        const Instant last = clocks.now - *age;
        notes.push_back({NoteKind::last_seen, std::to_string(history_id(vm.uuid)),
                         std::to_string(last.time_since_epoch().count()), "",
                         wall_of(last, clocks)});
    }
    return notes;
}

void HistoryFeed::exchange(const Clocks& clocks) {
    const AgreementRunner* runner = membership_.runner();
    if (runner == nullptr) return;
    HistoryRound round;
    for (auto& [peer, text] : membership_.take_history())
        round.received.push_back({peer, std::move(text)});
    const auto& members = runner->agreement().state().members;
    const bool is_due = clocks.now >= offer_due_;
    if (is_due) {
        offer_due_ = clocks.now + std::chrono::seconds(1);
        round.notes = own_notes(*runner, clocks);
        round.time = wall_of(clocks.now, clocks);
    }
    if (is_due && members.size() > 1) {
        // The coordinator has the news. A node without one, and the coordinator, ask all in turn.
        round.offer_to = runner->agreement().coordinator();
        while (round.offer_to == no_member_id || round.offer_to == self_)
            round.offer_to = members[++turn_ % members.size()].id;
    }
    if (is_due || !round.received.empty()) event_log_.share(std::move(round));
}

}  // namespace inquest::daemon

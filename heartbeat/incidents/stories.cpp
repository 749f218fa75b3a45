#include "heartbeat/incidents/stories.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/incidents/downtime.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace inquest::incidents {
namespace {

using namespace std::chrono_literals;

/// An inquestd that has not seen the VM run before reports only a start that takes over a minute.
constexpr Duration unreported_start_max = 90s;
constexpr Duration failover_overdue = 5min;
/// The further changes of a bond that flaps make one story, at the end of the hour.
constexpr int leg_stories_per_hour = 3;
constexpr Duration leg_cause_within = 1min;

/// A long story keeps its beginning and its end.
void add_story_line(Story::Lines& lines, Wall time, const std::string& text) {
    lines.emplace(time, text);
    if (lines.size() <= story_lines_max) return;
    const auto gap = std::next(lines.begin(), story_lines_max / 2);
    gap->second = "... (`inquest events` has the lines between)";
    lines.erase(std::next(gap));
}

/// Not every device switches a node off, and one that is in two levels reports its success twice.
void add_fencing_line(Story& story, const Event& event) {
    std::string text = event.reason;
    const std::string aim = "to switch " + story.subject + " off begins";
    if (const std::size_t at = text.find(aim); at != std::string::npos)
        text.replace(at, aim.size(), "to fence " + story.subject + " begins");
    const std::size_t end = text.find(", confirmed by");
    const auto says_it = [&](const auto& one) {
        return one.second.starts_with(text.substr(0, end));
    };
    if (end == std::string::npos || std::ranges::none_of(story.lines, says_it))
        add_story_line(story.lines, event.time, text);
}

std::string leg_sentence(const Event& event) {
    const std::string bond = fact_of(event, "bond"), leg = fact_of(event, "leg");
    std::string text = fmt::format("{} has left {}", leg, bond);
    if (event.to == "broken") text = fmt::format("{} of {} has failed", leg, bond);
    if (event.to == "good") text = fmt::format("{} of {} works again", leg, bond);
    if (event.to == "chosen") text = fmt::format("Inquest orders {} to use {}", bond, leg);
    if (event.to == "in-use") text = fmt::format("{} now uses {}", bond, leg);
    return event.reason.empty() ? text : text + ": " + event.reason;
}

}  // namespace

bool concerns_stories(const Event& event) {
    using Kind = Transition::Kind;
    if (event.kind == word(Kind::verdict)) return event.to == word(Verdict::fenced);
    if (event.kind == word(Kind::agreed)) return event.to == "accepted";
    return event.kind == word(Kind::leg) || event.kind == "downtime" || ends_gap(event);
}

void StoryReader::take(const Event& event) {
    if (!concerns_stories(event)) return;
    if (event.kind == word(Transition::Kind::agreed)) {
        const std::string vm = fact_of(event, "vm");
        if (!vm.empty()) return take_vm_entry(event, vm);
        return take_node_entry(event, fact_of(event, "node"));
    }
    if (event.kind == word(Transition::Kind::verdict)) return take_verdict(event);
    if (event.kind == word(Transition::Kind::leg)) return take_leg(event);
    if (!ends_gap(event)) return take_downtime(event);
    for (auto& [vm, outage] : outages_) {
        outage.awaited_since = event.time;
        // inquestd forgets its open downtimes when it restarts.
        if (event.from == "none") outage.is_down = false;
    }
}

std::vector<Story> StoryReader::stories(Wall now) {
    for (const auto& [node, fencing] : fencings_) {
        if (!fencing.is_over) finish_fencing(fencing);
    }
    for (const auto& [vm, outage] : outages_) expire_failover(vm, now);
    std::erase_if(stories_, [&](const auto& one) { return now - one.second.due > story_age_max; });
    std::vector<Story> complete;
    for (const auto& [key, story] : stories_) {
        if (story.due <= now) complete.push_back(story);
    }
    std::ranges::sort(complete, {}, &Story::due);
    return complete;
}

// ---- Fencings -----------------------------------------------------------------------------------

/// A node reads of its own fencing only after its return, and with the wrong times.
void StoryReader::take_node_entry(const Event& event, const std::string& node) {
    if (node == event.observer) return;
    const EntryFact entry = accepted_entry(event);
    const std::string incarnation = fact_of(event, "incarnation");
    auto known = fencings_.find(node);
    if (!incarnation.empty() && entry != EntryFact::incarnation_begun) {
        if (known != fencings_.end() && !known->second.is_over) finish_fencing(known->second);
        const std::string key =
            fmt::format("fence-{}-{}-{}", node, incarnation, fact(event.facts, "index"));
        known = fencings_.insert_or_assign(node, Fencing{{.subject = node, .key = key}}).first;
    }
    if (known == fencings_.end() || known->second.is_over) return;
    Fencing& fencing = known->second;
    add_fencing_line(fencing.story, event);
    const std::string_view result = fact(event.facts, "result");
    if (result == "done") fencing.has_switched = true;
    if (result == "failed" && !fencing.failed_at) {
        fencing.failed_at = event.time;
        fencing.story.error = event.reason;
    }
    const bool has_booted = entry == EntryFact::incarnation_begun;
    fencing.is_over = has_booted || entry == EntryFact::acquitted || entry == EntryFact::removed;
    const bool is_proof = entry == EntryFact::self_fenced || entry == EntryFact::confirmed_off ||
                          (fencing.is_over && fencing.has_switched) ||
                          (has_booted && !fencing.failed_at);
    if (is_proof && !fencing.proven_at) fencing.proven_at = event.time;
    if (fencing.is_over) finish_fencing(fencing);
}

void StoryReader::take_verdict(const Event& event) {
    const auto known = fencings_.find(event.peer);
    if (known == fencings_.end()) return;
    Fencing& fencing = known->second;
    if (fencing.is_over || fencing.proven_at) return;
    fencing.proven_at = event.time;
    add_story_line(fencing.story.lines, event.time, event.peer + " is fenced");
}

/// A later call replaces the stories of an earlier one.
void StoryReader::finish_fencing(const Fencing& fencing) {
    Story failure = fencing.story, success = fencing.story;
    failure.key += "-failed";
    stories_.erase(failure.key);
    stories_.erase(success.key);
    if (fencing.failed_at) {
        failure.due = *fencing.failed_at + story_settles;
        if (fencing.proven_at.value_or(Wall::max()) > failure.due) stories_[failure.key] = failure;
    }
    std::optional<Wall> end = fencing.proven_at;
    // A storage cut frees VMs also of a node that is still heard, which gets no such verdict.
    if (!end && !fencing.failed_at && !fencing.assignments.empty())
        end = fencing.assignments.begin()->first;
    if (!end) return;
    success.lines.insert(fencing.assignments.begin(), fencing.assignments.end());
    success.error.clear();
    success.due = *end + story_settles;
    stories_[success.key] = success;
}

// ---- Failovers ----------------------------------------------------------------------------------

void StoryReader::take_vm_entry(const Event& event, const std::string& vm) {
    const EntryFact entry = accepted_entry(event);
    Outage& outage = outages_[vm];
    // This node may have been off since its own assignment, so its silence proves no start.
    if (entry != EntryFact::vm_assigned) expire_failover(vm, event.time);
    if (entry == EntryFact::other || entry == EntryFact::definition_part) return;
    add_story_line(outage.lines, event.time, event.reason);
    if (entry == EntryFact::vm_assigned) return take_assignment(event, outage);
    const std::string_view what = fact(event.facts, "what");
    if (outage.from.empty() || (what != "start-failed" && what != "lacking")) return;
    finish_failover(vm, event.time, event.reason);
    outage.from.clear();
}

void StoryReader::take_assignment(const Event& event, Outage& outage) {
    const std::string from = fact_of(event, "from");
    if (const auto known = fencings_.find(from); known != fencings_.end() && !known->second.is_over)
        add_story_line(known->second.assignments, event.time, event.reason);
    const bool is_here = fact_of(event, "node") == event.observer;
    outage.key = is_here ? fact_of(event, "index") : "";
    outage.from = is_here && from != event.observer ? from : "";
    outage.awaited_since = event.time;
    if (!outage.is_down) outage.begin = event.time;
}

/// A VM also fails over from a node that lives: after crashes, or without its storage or network.
void StoryReader::take_downtime(const Event& event) {
    const std::optional<Downtime> downtime = downtime_in(event);
    if (!downtime) return;
    const std::string& vm = downtime->vm;
    Outage& outage = outages_[vm];
    expire_failover(vm, event.time);
    outage.begin = outage.from.empty() ? downtime->begin : std::min(outage.begin, downtime->begin);
    outage.is_down = !downtime->end;
    if (outage.is_down) return;
    const bool is_failure = !is_planned(downtime->cause) && downtime->cause != "unknown";
    if (outage.from.empty() && is_failure && downtime->node != event.observer)
        outage.from = downtime->node;
    if (!outage.from.empty() && downtime->new_node == event.observer) {
        // No entry assigns a VM that the target of its migration inherits.
        if (outage.key.empty()) outage.key = std::to_string(event.time.time_since_epoch() / 1s);
        if (is_failure && !downtime->node.empty())
            add_story_line(outage.lines, downtime->begin,
                           fmt::format("{} went down on {}: {}", vm, downtime->node,
                                       cause_phrase(downtime->cause)));
        add_story_line(outage.lines, event.time,
                       fmt::format("{}, and runs on {}", event.reason, event.observer));
        finish_failover(vm, event.time, "");
    }
    outage = {};
}

void StoryReader::expire_failover(const std::string& vm, Wall now) {
    Outage& outage = outages_.at(vm);
    const Wall end =
        outage.awaited_since + (outage.is_down ? failover_overdue : unreported_start_max);
    if (outage.from.empty() || now < end) return;
    if (outage.is_down)
        return finish_failover(
            vm, end,
            fmt::format("{} has not started yet: see `inquest explain {}`", vm, shell_name(vm)));
    finish_failover(vm, end, "");
    outage = {};
}

void StoryReader::finish_failover(const std::string& vm, Wall time, const std::string& error) {
    const Outage& outage = outages_.at(vm);
    Story story{
        .kind = Story::Kind::failover,
        .subject = vm,
        .key = fmt::format("failover-{}-{}{}", vm, outage.key, error.empty() ? "" : "-failed"),
        .error = error,
        .due = time};
    if (const auto known = fencings_.find(outage.from); known != fencings_.end()) {
        const Fencing& fencing = known->second;
        if (!fencing.is_over || fencing.story.lines.rbegin()->first >= outage.begin)
            story.lines = fencing.story.lines;
    }
    for (const auto& [when, text] : outage.lines) {
        if (when >= outage.begin) add_story_line(story.lines, when, text);
    }
    stories_.try_emplace(story.key, story);
}

// ---- Legs ---------------------------------------------------------------------------------------

void StoryReader::take_leg(const Event& event) {
    const std::string name = fact_of(event, "bond");
    Bond& bond = bonds_[name];
    auto open = stories_.find(bond.key);
    if (open == stories_.end() || open->second.due <= event.time) {
        bond.lines.erase(bond.lines.begin(), bond.lines.lower_bound(event.time - leg_cause_within));
        if (event.to != "chosen" && event.to != "in-use")
            return add_story_line(bond.lines, event.time, leg_sentence(event));
        const std::int64_t hour = event.time.time_since_epoch() / 1h;
        if (std::exchange(bond.hour, hour) != hour) bond.stories_in_hour = 0;
        const int number = ++bond.stories_in_hour;
        bond.key = fmt::format("legs-{}-{}-{}-{}", event.observer, name, hour, number);
        const Wall from = number > leg_stories_per_hour ? Wall((hour + 1) * 1h) : event.time;
        const Story story{.kind = Story::Kind::legs,
                          .subject = name,
                          .key = bond.key,
                          .lines = std::exchange(bond.lines, {}),
                          .error = name + " has not changed its leg: see `journalctl -u inquestd`",
                          .due = from + story_settles};
        open = stories_.insert_or_assign(bond.key, story).first;
    }
    add_story_line(open->second.lines, event.time, leg_sentence(event));
    if (event.to == "in-use") open->second.error.clear();
}

}  // namespace inquest::incidents

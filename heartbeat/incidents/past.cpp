#include "heartbeat/incidents/past.hpp"

#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <utility>

namespace inquest::incidents {
namespace {

constexpr std::size_t closest_max = 5;

std::vector<Availability> availability(const Past& past, const std::vector<Event>& events) {
    std::map<std::pair<std::string, std::string>, std::pair<Availability, Duration>> all;
    for (const Event& event : events) {
        if (event.kind == word(Transition::Kind::path))
            all[{event.peer, event.path}].first = {.peer = event.peer, .path = event.path};
    }
    for (const Silence& silence : silences_of(events)) {
        auto& [known, silent] = all[{silence.peer, silence.path}];
        const Duration length = silence.length(past.end);
        silent += length;
        known.silences += 1;
        known.longest = std::max(known.longest, length);
    }
    std::vector<Availability> sorted;
    const std::chrono::duration<double> period = past.end - past.begin;
    for (auto& [which, entry] : all) {
        if (period.count() > 0)
            entry.first.share =
                std::clamp(1 - std::chrono::duration<double>(entry.second) / period, 0.0, 1.0);
        sorted.push_back(std::move(entry.first));
    }
    return sorted;
}

std::vector<Unfenceable> unfenceable(const Past& past, const std::vector<Event>& events) {
    std::map<std::string, Unfenceable> all;
    std::map<std::string, Wall> since;
    const auto end = [&](const std::string& node, Wall when) {
        const auto open = since.find(node);
        if (open == since.end()) return;
        all[node].length += when - open->second;
        since.erase(open);
    };
    for (const Event& event : events) {
        if (event.kind != word(Transition::Kind::fencing)) continue;
        if (event.to != "unfenceable") {
            end(event.peer, event.time);
        } else if (since.try_emplace(event.peer, event.time).second) {
            all[event.peer].node = event.peer;
            all[event.peer].times += 1;
        }
    }
    std::vector<Unfenceable> gaps;
    for (auto& [node, gap] : all) {
        end(node, past.end);
        gaps.push_back(gap);
    }
    return gaps;
}

/// A node announces that it leaves before it falls silent, so the last earlier verdict counts too.
void add_outcome(Silence& silence, const std::vector<Event>& events) {
    for (const Event& event : events) {
        if (silence.end && event.time >= *silence.end) break;
        if (event.kind != word(Transition::Kind::verdict) || event.peer != silence.peer) continue;
        const bool is_fenced = event.to == word(Verdict::fenced);
        const bool has_left = event.to == word(Verdict::left);
        if (event.time > silence.begin && !is_fenced && !has_left) continue;
        silence.was_fenced = is_fenced;
        silence.has_left = has_left;
    }
}

}  // namespace

Past look_back(const std::vector<Event>& all, Wall now, Wall since) {
    Past past{.begin = all.empty() ? now : std::max(all.front().time, since), .end = now};
    const auto first =
        std::find_if(all.begin(), all.end(), [&](const Event& one) { return one.time >= since; });
    const std::vector<Event> recent(first == all.begin() ? all.end() : first, all.end());
    const std::vector<Event>& events = first == all.begin() ? all : recent;
    bool has_joined = false;
    for (const Event& event : all) {
        if (ends_gap(event) && std::exchange(has_joined, true) && event.time >= since)
            past.rejoined.push_back(event.time);
    }
    std::copy_if(events.begin(), events.end(), std::back_inserter(past.failovers),
                 [](const Event& event) {
                     return event.kind == word(Transition::Kind::would_have_failed_over);
                 });
    past.closest = whole_silences_of(events);
    std::stable_sort(
        past.closest.begin(), past.closest.end(),
        [&](const Silence& a, const Silence& b) { return a.length(now) > b.length(now); });
    if (past.closest.size() > closest_max) past.closest.resize(closest_max);
    for (Silence& silence : past.closest) add_outcome(silence, all);
    past.paths = availability(past, events);
    past.gaps = unfenceable(past, events);
    return past;
}

}  // namespace inquest::incidents

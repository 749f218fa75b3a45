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
    std::map<std::pair<std::string, std::string>, Availability> all;
    for (const Event& event : events) {
        if (event.kind == word(Transition::Kind::path))
            all[{event.peer, event.path}] = {.peer = event.peer, .path = event.path};
    }
    for (const Silence& silence : silences_of(events)) {
        Availability& known = all[{silence.peer, silence.path}];
        const Duration length = silence.length(past.end);
        known.silent += length;
        known.silences += 1;
        known.longest = std::max(known.longest, length);
    }
    std::vector<Availability> sorted;
    const std::chrono::duration<double> period = past.end - past.begin;
    for (auto& [which, entry] : all) {
        if (period.count() > 0)
            entry.share =
                std::clamp(1 - std::chrono::duration<double>(entry.silent) / period, 0.0, 1.0);
        sorted.push_back(std::move(entry));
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

/// The coordinator's verdicts date an outage better than the node's own notes do.
void add_outages(const Incident& incident, std::vector<Silence>& all) {
    std::vector<Silence> judged;
    for (const NodeFault& fault : incident.faults) {
        // Only a node itself says that it is isolated, and it runs meanwhile.
        if (fault.part.empty() && fault.latest != "rejoined" &&
            fault.verdict != word(Verdict::isolated) &&
            severity(fault.verdict) >= severity(word(Verdict::suspect)))
            judged.push_back({fault.node, "", fault.begin, fault.end, fault.is_fenced});
    }
    for (const NodeFault& fault : incident.faults) {
        for (const Silence& off : fault.nodes_off) {
            const auto same = std::ranges::find_if(judged, [&](const Silence& one) {
                return one.peer == off.peer && one.begin < off.end.value_or(Wall::max()) &&
                       off.begin < one.end.value_or(Wall::max());
            });
            (same == judged.end() ? judged.emplace_back(off) : *same).was_off = true;
        }
    }
    all.insert(all.end(), judged.begin(), judged.end());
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
    past.paths = availability(past, events);
    past.gaps = unfenceable(past, events);
    return past;
}

std::vector<Silence> longest_outages(const std::vector<Incident>& incidents, Wall now, Wall since) {
    std::vector<Silence> all;
    for (const Incident& incident : incidents) add_outages(incident, all);
    std::erase_if(all, [&](const Silence& one) { return one.end && *one.end < since; });
    std::ranges::stable_sort(all, {}, [&](const Silence& one) { return -one.length(now); });
    if (all.size() > closest_max) all.resize(closest_max);
    return all;
}

}  // namespace inquest::incidents

#include "heartbeat/incidents/silence.hpp"

#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace inquest::incidents {
namespace {

bool is_path(const Event& event) { return event.kind == word(Transition::Kind::path); }

/// How long the path had been silent at the event.
Duration silent_for(const Event& event) {
    const std::string_view written = fact(event.facts, "silent_us");
    std::int64_t us = 0;
    std::from_chars(written.data(), written.data() + written.size(), us);
    return std::clamp<std::chrono::microseconds>(std::chrono::microseconds(us), {},
                                                 std::chrono::years(12));
}

void by_begin(std::vector<Silence>& all) {
    std::stable_sort(all.begin(), all.end(),
                     [](const Silence& a, const Silence& b) { return a.begin < b.begin; });
}

}  // namespace

std::vector<Silence> silences_of(const std::vector<Event>& events) {
    std::vector<Silence> all;
    std::map<std::pair<std::string, std::string>, std::size_t> open;
    for (const Event& event : events) {
        if (!is_path(event)) continue;
        const auto which = std::pair(event.peer, event.path);
        const auto known = open.find(which);
        if (event.to == word(PathState::silent)) {
            if (known != open.end()) continue;
            open[which] = all.size();
            all.push_back({event.peer, event.path, event.time - silent_for(event), {}});
        } else if (known != open.end() && event.to != word(PathState::frozen)) {
            all[known->second].end = event.time;
            open.erase(known);
        }
    }
    by_begin(all);
    return all;
}

std::vector<Silence> whole_silences_of(const std::vector<Event>& events) {
    std::map<std::string, std::set<std::string>> paths;
    for (const Event& event : events) {
        if (is_path(event)) paths[event.peer].insert(event.path);
    }
    std::map<std::string, std::vector<Silence>> silences;
    for (Silence& silence : silences_of(events))
        silences[silence.peer].push_back(std::move(silence));

    std::vector<Silence> whole;
    for (const auto& [peer, parts] : silences) {
        // Whatever lies in a silence of each path: it can only begin where one of them does.
        constexpr auto lasting = reboot_reason::Wall::max();
        std::multiset<reboot_reason::Wall> ends;  // of the silences that cover `begin`
        for (auto part = parts.begin(); part != parts.end();) {
            const reboot_reason::Wall begin = part->begin;
            for (; part != parts.end() && part->begin == begin; ++part)
                ends.insert(part->end.value_or(lasting));
            ends.erase(ends.begin(), ends.upper_bound(begin));
            if (ends.size() != paths[peer].size()) continue;
            whole.push_back({peer, "", begin, {}});
            if (*ends.begin() != lasting) whole.back().end = *ends.begin();
        }
    }
    by_begin(whole);
    return whole;
}

}  // namespace inquest::incidents

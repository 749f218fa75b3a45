#include "heartbeat/incidents/silence.hpp"

#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace inquest::incidents {
namespace {

bool is_path(const Event& event) { return event.kind == word(Transition::Kind::path); }

/// "last beat 400ms ago, limit 400ms": how long ago that was, as format_duration() writes it.
Duration age_in(std::string_view reason) {
    constexpr std::string_view words = "last beat ";
    if (!reason.starts_with(words)) return Duration::zero();
    reason.remove_prefix(words.size());
    using namespace std::chrono_literals;
    constexpr double number_max = 100'000;
    constexpr std::pair<std::string_view, Duration> units[]{
        {"us", 1us}, {"ms", 1ms}, {"h", 1h}, {"m", 1min}, {"s", 1s}};
    Duration age{};
    for (const auto& [name, unit] : units) {
        double number = 0;
        const auto read = std::from_chars(reason.data(), reason.data() + reason.size(), number);
        const auto rest = reason.substr(static_cast<std::size_t>(read.ptr - reason.data()));
        const bool is_in_range = number >= 0 && number <= number_max;
        if (!is_in_range || !rest.starts_with(name)) continue;
        age += std::chrono::round<Duration>(number * unit);
        reason = rest.substr(name.size());
    }
    return age;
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
            all.push_back({event.peer, event.path, event.time - age_in(event.reason), {}});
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

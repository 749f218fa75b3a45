#include "heartbeat/incidents/silence.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <algorithm>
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
    const auto us = leading_number<std::int64_t>(fact(event.facts, "silent_us")).value_or(0);
    return std::clamp<std::chrono::microseconds>(std::chrono::microseconds(us), {},
                                                 std::chrono::years(12));
}

/// An invited node is silent until it joins, and has no verdict. That wait is no silence.
class SilenceReader {
 public:
    void take(const Event& event) {
        if (is_path(event)) take_path(event);
        if (event.kind == word(Transition::Kind::verdict)) take_verdict(event);
        if (accepted_entry(event) == EntryFact::removed) judged_.erase(fact_of(event, "node"));
    }

    std::vector<Silence> all() && {
        std::ranges::stable_sort(all_, {}, &Silence::begin);
        return std::move(all_);
    }

 private:
    void begin(const std::string& peer, const std::string& path, Wall time) {
        const auto known = open_.find({peer, path});
        if (known != open_.end() && time < all_[known->second].end.value_or(Wall::max()))
            return all_[known->second].end.reset();
        open_[{peer, path}] = all_.size();
        all_.push_back({peer, path, time, {}});
    }

    void take_path(const Event& event) {
        if (event.to == word(PathState::frozen)) return;
        if (event.to != word(PathState::silent)) {
            awaited_[event.peer].erase(event.path);
            const auto known = open_.find({event.peer, event.path});
            if (known == open_.end()) return;
            all_[known->second].end = all_[known->second].end.value_or(event.time);
            // A path that was blind for a while may turn out to have been silent all along.
            if (event.to != word(PathState::blind)) open_.erase(known);
        } else if (event.from == word(PathState::blind) && !judged_.contains(event.peer)) {
            awaited_[event.peer].try_emplace(event.path, event.time - silent_for(event));
        } else {
            begin(event.peer, event.path, event.time - silent_for(event));
        }
    }

    void take_verdict(const Event& event) {
        if (event.to == word(Verdict::unknown)) return;
        judged_.insert(event.peer);
        const auto paths = std::exchange(awaited_[event.peer], {});
        if (event.to == word(Verdict::alive)) return;
        for (const auto& [path, since] : paths)
            begin(event.peer, path, event.to == word(Verdict::degraded) ? event.time : since);
    }

    std::vector<Silence> all_;
    std::map<std::pair<std::string, std::string>, std::size_t> open_;
    std::set<std::string> judged_;
    std::map<std::string, std::map<std::string, Wall>> awaited_;  ///< by peer, path
};

}  // namespace

std::vector<Silence> silences_of(const std::vector<Event>& events) {
    SilenceReader reader;
    for (const Event& event : events) reader.take(event);
    return std::move(reader).all();
}

}  // namespace inquest::incidents

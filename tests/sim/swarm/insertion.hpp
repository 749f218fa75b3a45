// Adds drawn events to a timeline that is in order already.
#pragma once

#include "tests/sim/world/timeline.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

/// Behind the others of its instant. An event that would come after `end` is dropped.
inline void insert_event(Events& events, Event event) {
    if (!events.empty() && events.back().verb == Verb::end && event.when >= events.back().when)
        return;
    const auto place = std::ranges::upper_bound(events, event.when, {}, &Event::when);
    events.insert(place, std::move(event));
}

}  // namespace inquest::sim

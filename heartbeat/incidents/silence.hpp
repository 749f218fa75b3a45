// When who was not heard, made of one node's events.
#pragma once

#include "heartbeat/incidents/event.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::incidents {

struct Silence {
    std::string peer;
    std::string path;         ///< empty: on none of them
    Wall begin{};             ///< the last beat before it
    std::optional<Wall> end;  ///< nothing: it goes on
    bool was_fenced = false;  ///< only look_back() sets these two
    bool has_left = false;

    /// Pre: it has ended, or `now` is behind its begin.
    Duration length(Wall now) const { return end.value_or(now) - begin; }
};

/// Of each path, in the order in which they began.
std::vector<Silence> silences_of(const std::vector<Event>& events);

/// When a peer was heard on no path at all, of those that `events` know of.
std::vector<Silence> whole_silences_of(const std::vector<Event>& events);

}  // namespace inquest::incidents

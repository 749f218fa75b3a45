// When who was not heard.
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
    bool was_fenced = false;  ///< these two only of a node's outage
    bool was_off = false;     ///< while the cluster had no quorum

    /// Pre: it has ended, or `now` is behind its begin.
    Duration length(Wall now) const { return end.value_or(now) - begin; }
};

/// Of each path in one node's events, in the order in which they began.
std::vector<Silence> silences_of(const std::vector<Event>& events);

}  // namespace inquest::incidents

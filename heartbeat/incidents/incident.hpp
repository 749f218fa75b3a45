// What belongs together: from the first node that is not well to the moment when all are.
#pragma once

#include "heartbeat/incidents/event.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace inquest::incidents {

struct Incident {
    reboot_reason::Wall begin{};
    std::optional<reboot_reason::Wall> end;  ///< nothing: it goes on
    std::vector<std::string> nodes;  ///< that were not well, in the order in which they were met
    std::string worst;               ///< the worst verdict on any of them
    std::vector<std::string> who;    ///< had that one
    std::string reason;              ///< why it was given first
    std::string now;                 ///< the newest verdict on the last of these
    std::size_t first = 0;           ///< of its events, a place in the list
    std::size_t events = 0;          ///< how many: all that happened meanwhile
};

/// Of one node's events, oldest first. What breaks out again within a minute is the same incident;
/// beats that were late for a moment are none.
std::vector<Incident> incidents_of(const std::vector<Event>& events);

/// "20261219-215718": by when it began.
std::string id_of(const Incident& incident);

/// "n3 was lost for 42s, and is well again"; "n2 and n3 are degraded: sw-a: ...".
std::string headline(const Incident& incident);

/// As `inquest incident list --json` has it.
std::string to_json(const Incident& incident);

}  // namespace inquest::incidents

// What belongs together: from the first node that is not well to the moment when all are.
#pragma once

#include "heartbeat/incidents/downtime.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/incidents/faults.hpp"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::incidents {

struct Incident {
    Wall begin{};
    std::optional<Wall> end;         ///< nothing: it goes on
    std::vector<std::string> nodes;  ///< that were not well, in the order in which they were met
    std::string worst;               ///< the worst verdict on any of them; `failed`: only VMs
    std::vector<NodeFault> faults;
    std::size_t first = 0;              ///< of its events, a place in the list
    std::size_t events = 0;             ///< how many: all that happened meanwhile
    std::vector<Downtime> downtimes{};  ///< without the planned ones
    std::set<std::string> lossy_paths{};
};

/// Faults and downtimes come in the order of their begins. A fault within a minute of an incident
/// continues it, unless it is worse or hits another node. Heartbeats that were late for a moment
/// are no incident. Two that begin in the same second are merged, so that ids are unique. A fault
/// of the network joins only what began with it, or an earlier fault of the same part.
std::vector<Incident> incidents_of(std::vector<NodeFault> faults,
                                   const std::vector<Downtime>& downtimes,
                                   const std::vector<Event>& events);

/// One of `all`; the newest if `id` is empty. An incident's begin moves when nodes return with
/// their notes, so an id also finds the incident of its time. Release 0.3 named an incident after
/// late heartbeats before it; such an id finds the worst incident that followed them.
std::optional<Incident> find_incident(const std::vector<Incident>& all,
                                      const std::vector<Event>& events, const std::string& id);

/// "20261219-215718": by when it began.
std::string id_of(const Incident& incident);

/// "web was down for 2.4s; n3 was lost, and is fenced by bmc-n3; web was reassigned to n1".
std::string headline(const Incident& incident);

/// As `inquest incident list --json` has it.
std::string to_json(const Incident& incident);

}  // namespace inquest::incidents

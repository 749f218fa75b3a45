// What a node lists before the cluster has a history.
#pragma once

#include "heartbeat/incidents/account.hpp"

#include <vector>

namespace inquest::incidents {

inline std::vector<Incident> own_incidents(const std::vector<Event>& events) {
    return Account(VmHistory(), Wall{}).incidents(events);
}

}  // namespace inquest::incidents

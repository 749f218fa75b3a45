// What an entry says to the programs that read the event log.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"

#include <string>

namespace inquest {

/// "entry=vm-assigned node=n1 vm=web". An entry's `member` is its `node`, and its `uuid` its `vm`.
std::string entry_facts(const ClusterEntry& entry, const ClusterState& before);

}  // namespace inquest

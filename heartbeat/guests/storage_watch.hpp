// Finds the members that report VMs whose disks do not answer. Such a node is `degraded`, and is
// never fenced for it: its VMs are paused and resume by themselves, and fencing repairs no storage.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/vm_view.hpp"

#include <set>
#include <string>
#include <vector>

namespace inquest::guests {

/// "storage: ...", with the remedy; empty: no disk there is known to fail.
std::string storage_error(const ClusterState& state, const VmView& view, MemberId member,
                          Instant now);

/// Reports each change once.
class StorageWatch {
 public:
    struct Change {
        std::string node;
        std::string error;  ///< empty: it is over
    };
    std::vector<Change> update_from(const ClusterState& state, const VmView& view, Instant now);

 private:
    std::set<MemberId> degraded_;  ///< as last reported
};

}  // namespace inquest::guests

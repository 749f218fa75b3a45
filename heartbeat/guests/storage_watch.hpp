// Finds the members that report VMs whose disks do not answer. Such a node is `degraded`.
// placement/recovery.hpp decides whether its VMs leave it.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "heartbeat/placement/host_report.hpp"

#include <set>
#include <string>
#include <vector>

namespace inquest::guests {

/// A move or a fencing frees no space, and would cost the paused guest its memory.
inline constexpr const char* full_storage_remedy =
    "free space on that storage, or enlarge it; the VM then resumes by itself";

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
    /// A fault that `hosts` show as lost storage is left to ServiceWatch.
    std::vector<Change> update_from(const ClusterState& state, const VmView& view, Instant now,
                                    const placement::Hosts& hosts = {});

 private:
    std::set<MemberId> degraded_;  ///< as last reported
};

}  // namespace inquest::guests

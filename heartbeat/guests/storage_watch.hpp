// Which members have guests whose disks do not answer, as they say it of themselves. Such a node is
// `degraded`, however well it is heard, and never anything worse for it: its guests are paused and
// go on by themselves, and a fencing would mend no storage.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/vm_view.hpp"

#include <set>
#include <string>
#include <vector>

namespace inquest::guests {

/// "storage: ...", with what to do; empty: all disks there answer, as far as anybody knows.
std::string storage_error(const ClusterState& state, const VmView& view, MemberId member,
                          Instant now);

/// Has each change told once.
class StorageWatch {
 public:
    struct Change {
        std::string node;
        std::string error;  ///< empty: it is over
    };
    std::vector<Change> follow(const ClusterState& state, const VmView& view, Instant now);

 private:
    std::set<MemberId> degraded_;  ///< as told last
};

}  // namespace inquest::guests

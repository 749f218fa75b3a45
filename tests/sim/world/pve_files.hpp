// The content of /etc/pve, as the partition with corosync's quorum has it.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "tests/sim/world/moment.hpp"

#include <map>
#include <string>

namespace inquest::sim {

/// A guest's file has only the word. The rest is the truth, for the judges.
struct PveLock {
    std::string word{};  ///< empty: there is no lock
    std::string node{};  ///< of the task that has set it
    bool is_task_alive = false;
    bool has_boot_ended = false;
};

struct PveFile {
    std::string node{};  ///< in whose folder it is
    bool is_container = false;
    PveLock lock{};
    Moment changed{};
    std::string definition{};  ///< after a snapshot or a move of a disk; empty before
    // The guards' files about it.
    std::string mark{};
    std::string dead_lock{};
};

using PveFiles = std::map<VmUuid, PveFile>;

}  // namespace inquest::sim

// The level of the rules by which entries are judged, and of the forms in which they are written.
//
// All members judge an entry alike. So a changed rule, limit or form counts only from the entry on
// that raises the cluster's level, which is committed once every member reads it; an entry before
// it keeps the rule of its time, on replay too. A member that meets a level above its own takes no
// part until it is upgraded (agreement/agreement.hpp).
//
//   level  since   what changed
//       0  0.1     the first release; its members tell no level
//       1  0.2     a boot belongs to a machine; VMs are known by their disks, and a storage cut
//                  frees those alone whose disks it covers; a VM's definition follows its owner;
//                  a condemnation has a cause; fence.window counts by the coordinator's stopwatch;
//                  addresses change; a VM has a shutdown timeout
//       2  0.3     higher limits: see limits_at()
//       3  0.4     a request takes effect at most once, and its refusal is an entry; unfencing is
//                  committed first; an abandoned order delays an acquittal; a VM has options and
//                  up to 256 disks; a move can be conditional; one node keeps an unguarded VM;
//                  a move can be live only, and its owner ends it; a missing disk and a person's
//                  action use up no restart; longer names and definitions; overcommit has a limit
#pragma once

#include "heartbeat/base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace inquest {

using Level = std::uint8_t;

/// The newest level that this program reads.
inline constexpr Level level_read = 3;

/// The most that a cluster may have.
struct ClusterLimits {
    std::size_t members;
    std::size_t fence_devices;
    std::size_t vms;
    std::size_t definition_bytes;  ///< of all guarded VMs together, with their options
    std::size_t disks_of_vm;       ///< that one VM writes
    std::size_t texts_arriving;    ///< texts that are on their way into the state at one time
    std::size_t definition_bytes_of_vm = 60 * std::size_t{1024};
    std::size_t vm_name_bytes = 63;
};

constexpr ClusterLimits limits_at(Level level) {
    constexpr std::size_t mib = std::size_t{1024} * 1024;
    if (level < 2) return {32, 32, 256, 4 * mib, 20, 2};
    if (level < 3) return {members_max, members_max, 1024, 16 * mib, 20, 2};
    return {members_max, members_max, 1024, 16 * mib, 256, 4, mib, 255};
}

/// The first release that reads a level; for people whose node is too old for its cluster.
constexpr std::string_view release_of(Level level) {
    switch (level) {
        case 0: return "0.1";
        case 1: return "0.2";
        case 2: return "0.3";
        case 3: return "0.4";
        default: return "a later release";
    }
}

}  // namespace inquest

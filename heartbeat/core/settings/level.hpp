// The cluster level: the version of the rules that apply entries, and of their formats. It is
// unrelated to a fence level.
//
// All members must apply an entry alike. So a changed rule, limit or format takes effect only after
// the entry that raises the level, which is committed once every member supports it. Earlier
// entries keep the old rules, also on replay. A member that meets a level above its own takes no
// part until it is upgraded (agreement/agreement.hpp).
//
//   level  since   what changed
//       0  0.1     the first version; its members report no level
//       1  0.2     a boot belongs to a machine; VMs are known by their disks, and a storage fence
//                  frees those alone whose disks it covers; a VM's definition follows its owner;
//                  a condemnation has a cause; fence.window counts by the coordinator's stopwatch;
//                  addresses change; a VM has a shutdown timeout
//       2  0.3     higher limits: see limits_at()
//       3  0.4     a request takes effect at most once, and its refusal is an entry; unfencing is
//                  committed first; an abandoned order delays an acquittal; a VM has options and
//                  up to 256 disks; a move can be conditional; one node keeps an unguarded VM;
//                  a move can be live only, and its owner ends it; a missing disk and a manual
//                  action use up no restart; longer names and definitions; overcommit has a limit;
//                  fence levels run side by side; a panic ends the wait of condemn_after;
//                  the cluster moves VMs and powers hosts on by its recovery policy
//       4  0.5     a contradicted power device gets no order and gives no receipt; an unproven
//                  storage cut outlives its member; hosts report needed members, unreadable disks;
//                  a heartbeat says that its sender is stranded, which can condemn it;
//                  a fence for lost storage is automatic, and holds no other fence; moves for lost
//                  storage have no hourly limit, and failed uplink moves and evacuations use none;
//                  the recovery policy can mend bonds, and restart a VM for a lost uplink;
//                  a health check has its own restarts; a stricter restart limit stops no VM;
//                  an owner reports how far a start has come; a VM lists its failed targets;
//                  a change of a VM names the settings that it is based on;
//                  an invitation has an expiry, and the keys that tokens hold are replaced
//       5  0.6     docs/reference/upgrade.md lists its rules
#pragma once

#include "heartbeat/base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace inquest {

using Level = std::uint8_t;

/// The newest level that this program reads.
inline constexpr Level supported_level = 5;

/// The most that a cluster may have.
struct ClusterLimits {
    std::size_t members;
    std::size_t fence_devices;
    std::size_t vms;
    std::size_t definition_bytes;     ///< of all guarded VMs together, with their options
    std::size_t disks_of_vm;          ///< that one VM writes
    std::size_t partial_definitions;  ///< concurrent transfers of definitions
    std::size_t definition_bytes_of_vm = 60 * std::size_t{1024};
    std::size_t vm_name_bytes = 63;
};

constexpr ClusterLimits limits_at(Level level) {
    constexpr std::size_t mib = std::size_t{1024} * 1024;
    if (level < 2) return {32, 32, 256, 4 * mib, 20, 2};
    if (level < 3) return {members_max, members_max, 1024, 16 * mib, 20, 2};
    return {members_max, members_max, 1024, 16 * mib, 256, 4, mib, 255};
}

/// The first version of Inquest that supports a level, for the message on a node that is too old.
constexpr std::string_view first_version_of(Level level) {
    switch (level) {
        case 0: return "0.1";
        case 1: return "0.2";
        case 2: return "0.3";
        case 3: return "0.4";
        case 4: return "0.5";
        case 5: return "0.6";
        default: return "a later release";
    }
}

}  // namespace inquest

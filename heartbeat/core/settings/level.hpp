// The cluster level: the version of the rules that apply entries, and of their formats. It is
// unrelated to a fence level.
//
// All members must apply an entry alike. So a changed rule, limit or format takes effect only after
// the entry that raises the level, which is committed once every member supports it. Earlier
// entries keep the old rules, also on replay. A member that meets a level above its own takes no
// part until it is upgraded (agreement/agreement.hpp).
//
// A running node knows two levels: the last release's and its own. Older ones matter only where
// stored data is decoded (wire/bus) or applied (core/cluster). Until such a ledger has risen to
// oldest_running_level, no node acts on it (Replica::awaits_rise).
#pragma once

#include "heartbeat/base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace inquest {

using Level = std::uint8_t;

/// The newest level that this program reads.
inline constexpr Level supported_level = 5;
/// The level of the last release, the only one that runs beside this program.
inline constexpr Level oldest_running_level = 4;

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

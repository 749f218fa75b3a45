// Which VM is given to whom next, and why others wait: by priority, to where there is memory, away
// from others of its group. Whether it is accepted is for the rules (vm_rules.hpp).
//
// Memory is what a guest cannot do without. Processors are shared by all; they decide only between
// nodes that have the memory.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"
#include "heartbeat/core/cluster/vm_room.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

/// A member that is there, and what it has told.
struct VmHost {
    MemberId member;
    VmRoom room;
    Duration age{};  ///< of the room
};

/// What is older says nothing of now.
inline constexpr Duration room_age_max{std::chrono::seconds(5)};
/// More starts at once on one node hinder each other.
inline constexpr std::size_t starts_at_once_max = 4;

/// Why a VM that shall run has no owner that runs it, from the farthest to the nearest.
enum class VmHoldup : std::uint8_t {
    observing,     ///< the cluster is not armed
    not_proven,    ///< its owner may run it still
    given_up,      ///< it has failed too often: a person must want it anew
    pausing,       ///< it has failed, and is tried again after a while
    drifted,       ///< only the node that is missed reaches its disks as they are now
    no_node,       ///< none that may run it is there
    group,         ///< each of them runs another one of its group
    no_memory,     ///< none of them has so much
    starts_first,  ///< others start there now
    next,          ///< it is being given
};

constexpr std::string_view word(VmHoldup holdup) {
    switch (holdup) {
        case VmHoldup::observing: return "observing";
        case VmHoldup::not_proven: return "not-proven";
        case VmHoldup::given_up: return "given-up";
        case VmHoldup::pausing: return "pausing";
        case VmHoldup::drifted: return "drifted";
        case VmHoldup::no_node: return "no-node";
        case VmHoldup::group: return "group";
        case VmHoldup::no_memory: return "no-memory";
        case VmHoldup::starts_first: return "starts-first";
        case VmHoldup::next: return "next";
    }
    return "?";
}
inline constexpr std::size_t vm_holdups = word_count<VmHoldup>();

struct WaitingVm {
    VmUuid vm{};
    VmHoldup holdup = VmHoldup::next;

    friend bool operator==(const WaitingVm&, const WaitingVm&) = default;
};

struct VmPlan {
    std::optional<VmGiven> next;
    std::vector<WaitingVm> waiting;  ///< as they have their turn
};

/// `wall_seconds`: since 1970, by the coordinator's clock.
VmPlan plan_vms(const ClusterState& state, const std::vector<VmHost>& hosts,
                std::int64_t wall_seconds);

/// "web waits: no node that may run it has 4096 MiB free". Pre: it is guarded.
std::string describe(const ClusterState& state, const WaitingVm& waiting);

/// How long a VM that has failed so often rests before it is given again.
Duration restart_pause(std::size_t failures);

/// What would be without a home if that member were lost now.
struct Shortage {
    MemberId lost;
    std::vector<VmUuid> homeless;  ///< as they would have had their turn

    friend bool operator==(const Shortage&, const Shortage&) = default;
};

/// One for each host that owns a VM, ascending.
std::vector<Shortage> capacity(const ClusterState& state, const std::vector<VmHost>& hosts);

/// The destinations for the VMs of a member that shuts down. VMs that have one already, or fit
/// nowhere, are left out.
std::vector<VmWanted> plan_departures(const ClusterState& state, const std::vector<VmHost>& hosts,
                                      MemberId leaving);

}  // namespace inquest

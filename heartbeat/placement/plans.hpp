// Plans for several VMs, in the order of their priority: the next start, a drain and its return,
// and the loss of each node. Each asks scheduler.hpp where a VM can run.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"
#include "heartbeat/placement/scheduler.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::placement {

/// Why a VM that should run has no owner that runs it, from the hardest blocker to the mildest.
enum class VmBlocker : std::uint8_t {
    not_armed,           ///< the cluster is not armed
    owner_not_fenced,    ///< its owner is not fenced yet, and may still run it
    given_up,            ///< it has failed too often, and waits for `inquest vm start`
    backing_off,         ///< it has failed, and waits for its back-off
    drifted,             ///< only the lost node reaches its current disks
    saved_memory,        ///< the node that has its saved memory cannot take it now
    awaits_destination,  ///< it has migrated, and its destination is not ready for the moment
    awaits_order,        ///< a VM that starts before it is not up yet
    no_node,             ///< no node can run it
    group,               ///< every candidate runs another VM of its anti-affinity group
    no_memory,           ///< no candidate has enough memory
    nodes_busy,          ///< the candidates are busy starting other VMs
    awaits_last_node,    ///< another node could run it, but its last one is coming up
    higher_priority,     ///< a VM of a higher priority is starting
    none,                ///< it is being assigned
};

constexpr std::string_view word(VmBlocker blocker) {
    switch (blocker) {
        case VmBlocker::not_armed: return "observing";
        case VmBlocker::owner_not_fenced: return "not-proven";
        case VmBlocker::given_up: return "given-up";
        case VmBlocker::backing_off: return "pausing";
        case VmBlocker::drifted: return "drifted";
        case VmBlocker::saved_memory: return "saved-memory";
        case VmBlocker::awaits_destination: return "awaits-target";
        case VmBlocker::awaits_order: return "after";
        case VmBlocker::no_node: return "no-node";
        case VmBlocker::group: return "group";
        case VmBlocker::no_memory: return "no-memory";
        case VmBlocker::nodes_busy: return "starts-first";
        case VmBlocker::awaits_last_node: return "last-node";
        case VmBlocker::higher_priority: return "priority";
        case VmBlocker::none: return "next";
    }
    return "?";
}
inline constexpr std::size_t vm_blockers = word_count<VmBlocker>();

struct WaitingVm {
    VmUuid vm{};
    VmBlocker blocker = VmBlocker::none;
    VmUuid awaited{};  ///< with `awaits_order`

    friend bool operator==(const WaitingVm&, const WaitingVm&) = default;
};

struct VmPlan {
    std::optional<VmAssigned> next;
    std::vector<WaitingVm> waiting;  ///< in start order
};

/// `wall_seconds`: since 1970, by the coordinator's clock. `overdue`: the VMs whose wait for
/// `--after` has timed out, and those that the platform's order has passed over.
VmPlan plan_vms(const ClusterState& state, const Hosts& hosts, std::int64_t wall_seconds,
                const std::set<VmUuid>& overdue = {});

/// The VMs that should run on that member, the highest priority first.
std::vector<const GuardedVm*> vms_of(const ClusterState& state, MemberId member);

/// "web waits: no node that may run it has 4096 MiB free". Pre: it is guarded.
std::string describe(const ClusterState& state, const WaitingVm& waiting);
/// The same without "web" and "waits:".
std::string why_waiting(const ClusterState& state, const WaitingVm& waiting);

/// The back-off before a VM with that many failures is assigned again.
Duration restart_backoff(std::size_t failures);

struct Move {
    VmUuid vm{};
    MemberId from;
    MemberId to;                    ///< no_member_id: no node can take the VM
    std::string restart_reason;     ///< why only a restart can move it; empty: it can migrate
    bool stays_for_uplink = false;  ///< each node that fits lacks an uplink that the VM has now

    friend bool operator==(const Move&, const Move&) = default;
};

/// A destination for each VM that should run on that member. A VM that is already moving keeps its
/// destination. Neither this plan nor the next takes an uplink from a VM.
std::vector<Move> plan_drain(const ClusterState& state, const Hosts& hosts, MemberId member);
/// The moves that return the VMs which were drained from that member for maintenance.
std::vector<Move> plan_return(const ClusterState& state, const Hosts& hosts, MemberId member);

/// The VMs that would fit on no node if that member were lost now.
struct Shortage {
    MemberId lost;
    std::vector<VmUuid> unplaced;  ///< in start order

    friend bool operator==(const Shortage&, const Shortage&) = default;
};

/// One Shortage for each host that owns a VM, by ascending id.
std::vector<Shortage> capacity(const ClusterState& state, const Hosts& hosts);

/// The destinations for the VMs of a member that shuts down. VMs that have one already, or fit
/// nowhere, are left out.
std::vector<VmTargetSet> plan_evacuation(const ClusterState& state, const Hosts& hosts,
                                         MemberId leaving);

}  // namespace inquest::placement

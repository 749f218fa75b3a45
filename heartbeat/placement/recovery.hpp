// Plans what the cluster does for a VM whose host lives, and has lost the VM's storage or network.
//
// It acts only where that helps: another host must have just reported that it has what this one
// lacks.
//
//   no uplink        the VM migrates live; with `recover` it restarts if it cannot, and nobody
//                    reaches it
//   its disk fails   its owner powers it off, and releases it once its writes have ended
//   its disk hangs   nothing ends its writes, so the healthy VMs migrate, and the host is fenced;
//                    the guest is not touched before that, and goes on if its storage returns
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/placement/scheduler.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::placement {

/// A VM that lacks something on its owner, and what the cluster does about it.
struct Trouble {
    enum class Kind : std::uint8_t { storage, network };
    enum class Outlook : std::uint8_t {
        moves,
        awaits_restart,  ///< `blocker` says why it cannot migrate
        restarts,        ///< its owner tries a migration once more, and then shuts it down
        fences,          ///< its owner is fenced, after its healthy VMs have left
        no_better_node,  ///< no other host has shown that it has the thing
        only_reported,   ///< its option says `report`
        disarmed,
        blocked,  ///< `blocker` says why
    };
    Kind kind = Kind::storage;
    VmUuid vm{};
    MemberId owner;
    std::string subject;  ///< the storage or the link
    std::string text;     ///< the owner's finding, which begins with the subject
    Outlook outlook = Outlook::no_better_node;
    MemberId to = no_member_id;
    std::string blocker{};
};

struct RecoveryPlan {
    std::optional<ClusterEntry::Body> next;  ///< a VmMoveOrdered, or a Condemned
    std::vector<Trouble> troubles;
};

/// `wall_seconds`: since 1970, by the coordinator's clock. `overdue`: the VMs that nobody has
/// reached, and that have been unable to migrate, for network_restart_delay.
RecoveryPlan plan_recovery(const ClusterState& state, const Hosts& hosts, std::int64_t wall_seconds,
                           const std::set<VmUuid>& overdue = {});

/// What the cluster does, or why it does nothing: "it migrates to n2".
std::string describe(const ClusterState& state, const Trouble& trouble);

/// True if that member may begin one more automatic live migration. A later one would only queue
/// there, and its cause may be over by its turn.
bool may_begin_migration(const ClusterState& state, MemberId member);

}  // namespace inquest::placement

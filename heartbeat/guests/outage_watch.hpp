// Which VMs are down for longer than a failover may take.
//
// A VM counts as down while no node reports it as running: also while it is paused, asleep, saved,
// stuck in its start or unknown. Each node measures that by its own clock, from its own start at
// the earliest. A VM that has used up its restarts is reported at once. One that has waited for
// its turn in the start order gets that wait on top.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "heartbeat/placement/plans.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::guests {

/// From the entry that frees a VM until its next owner reports it as running.
inline constexpr Duration start_time_max{std::chrono::seconds(60)};

/// The longest failover that the settings allow: detection, every fencing level of the slowest node
/// in turn, and a start.
Duration outage_bound(const ClusterState& state);

class OutageWatch {
 public:
    /// A VM has passed the bound or was given up, or such an outage has ended.
    struct Change {
        enum class Kind : std::uint8_t { down, running, unwanted };
        Kind kind = Kind::down;
        VmUuid uuid{};
        std::string vm;
        std::string node;  ///< its owner; empty: it has none
        Instant since{};   ///< when the outage began
        std::string text;  ///< for people: how long, why, and what to do
    };

    /// Call it about once a second. `hosts` and `wall_seconds` are those of plan_vms(), and
    /// `is_in_quorum` is that of VmOverview.
    std::vector<Change> update_from(const ClusterState& state, const VmView& view,
                                    const placement::Hosts& hosts, Instant now,
                                    std::int64_t wall_seconds, bool is_in_quorum = true);

    /// When its outage began, if update_from() has reported it and it still lasts.
    std::optional<Instant> overdue_since(const VmUuid& uuid) const;
    /// The VMs that wait for others, and not yet for longer than the administrator has asked.
    std::set<VmUuid> in_start_order() const;

 private:
    struct Outage {
        std::string name;
        Instant since{};
        bool is_reported = false;
        bool is_given_up = false;
        Duration order_wait{};
    };
    bool is_up(const ClusterState& state, const VmView& view, const GuardedVm& vm, Instant now);

    std::map<VmUuid, Outage> outages_;
    std::map<VmUuid, Instant> stopping_since_;
    Instant order_look_due_{};
};

}  // namespace inquest::guests

// The coordinator's plan for fencing: which attempt comes next for a condemned node, who runs its
// devices, and when a hold changes or an order has timed out.
//
// All waits run on this node's own stopwatches, which start when it first asks about an entry. A
// new coordinator therefore waits longer than its predecessor would have, never shorter.
#pragma once

#include "heartbeat/agreement/fence_orders.hpp"
#include "heartbeat/agreement/holds.hpp"
#include "heartbeat/agreement/power_evidence.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::agreement {

class FenceAttempts {
 public:
    /// Lives for one step of a coordinator.
    struct Context {
        Step& step;
        const Proposals& proposals;
        const PowerEvidence& power;
        FenceOrders& orders;
    };
    /// True if the member will be acquitted soon, so that an attempt would hit a healthy node.
    using AwaitsAcquittal = std::function<bool(MemberId, const FenceWaits&)>;

    explicit FenceAttempts(const Replica& replica) {
        holds_.update_from(replica.state, replica.now);
    }

    /// Proposes the next hold or attempt, for the condemned nodes in the order of their priority.
    void advance(const Context& context, const AwaitsAcquittal& awaits_acquittal);
    /// True if an administrator has ordered the fence, and a device can begin now. No heartbeat
    /// acquits the node then. Once every fence level has failed, it is acquitted like any other.
    bool has_manual_fence_due(const Context& context, MemberId member);
    /// The hold with which a new condemnation begins.
    Hold first_hold(const Context& context, const AgreedMember& member) const;
    /// Times each open order, and returns one that must have ended.
    std::optional<OrderEnded> expired_order(const Replica& replica);
    /// How long this node has known of the entry at that index.
    Duration known_for(std::uint64_t index, Instant now);

    void take(const ClusterState& state, const DeviceProbe& probe);
    void forget_removed(const ClusterState& state);
    Holds& holds() { return holds_; }
    const Holds& holds() const { return holds_; }

 private:
    enum class Since : std::uint8_t { begun, ended };

    Duration elapsed(std::uint64_t index, Since since, Instant now);
    FenceWaits waits_of(const AgreedMember& target, Instant now);
    std::optional<ClusterEntry> next_entry(const Context& context, const AgreedMember& target,
                                           const FenceWaits& waits) const;

    Holds holds_;
    std::vector<DeviceProbe> probes_;  ///< the newest of each member, target and device
    /// By the index of a condemnation or an attempt.
    std::map<std::pair<std::uint64_t, Since>, Instant> stopwatches_;
    std::map<std::uint64_t, Instant> order_stopwatches_;  ///< by the index of an open order
};

}  // namespace inquest::agreement

// Orders to this node's fence devices, and their results. The caller answers every order.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/fence_attempt.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"

#include <compare>
#include <cstdint>
#include <string>

namespace inquest::agreement {

struct FenceRequestId {
    std::uint64_t attempt = 0;  ///< the index of its entry
    std::uint8_t task = 0;      ///< its position in the attempt

    friend auto operator<=>(const FenceRequestId&, const FenceRequestId&) = default;
};

/// Runs the device to switch a node off and to verify that. It is emitted once in a run of the
/// daemon, and needs a FenceResult whatever the outcome.
struct FenceRequest {
    FenceRequestId id;
    FenceDevice device;
    MemberId target;
    std::string node;          ///< the target's name
    bool check_first = false;  ///< it may have run before: a node that is off needs no order
    /// A BMC is to show its identity, and gets the power-off even if it reports off already.
    bool identifies = false;
};

/// Cancels an order whose result is no longer needed.
struct DropFence {
    FenceRequestId id;
};

struct FenceResult {
    FenceRequestId id;
    FenceStatus result = FenceStatus::failed;
    std::string why;       ///< of a failure
    bool was_off = false;  ///< the device reported off before it was ordered to switch
    /// Of a BMC that has shown it, accepted the power-off and reported off, all in one session.
    BmcIdentity identity{};
};

/// Asks the device for the node's power state only. It needs a PowerResult.
struct PowerQuery {
    FenceDevice device;
    MemberId target;
    std::string node;  ///< the target's name
};

enum class Power : std::uint8_t { unknown, on, off };

/// The answer to a PowerQuery, or to a routine probe of the device.
struct PowerResult {
    std::string device;
    MemberId target;
    Power power = Power::unknown;
    BmcIdentity identity{};  ///< if the device was asked for it too
};

}  // namespace inquest::agreement

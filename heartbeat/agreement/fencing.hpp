// What a member that was chosen to ask a fence device is to do, and what it hears of it.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/cluster/fence_attempt.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"

#include <compare>
#include <cstdint>
#include <string>

namespace inquest::agreement {

struct FenceRequestId {
    std::uint64_t attempt = 0;  ///< its index
    std::uint8_t task = 0;      ///< its place in it

    friend auto operator<=>(const FenceRequestId&, const FenceRequestId&) = default;
};

/// Ask this device to switch a node off, and to show that it is off; answer with a FenceResult,
/// whatever comes of it. It is asked for once in a run of the daemon.
struct FenceRequest {
    FenceRequestId id;
    FenceDevice device;
    MemberId target;
    std::string node;         ///< the target's name
    bool look_first = false;  ///< somebody may have asked before: if it is off, that is enough
};

/// Nobody waits for that any more: let it be.
struct DropFence {
    FenceRequestId id;
};

struct FenceResult {
    FenceRequestId id;
    FenceStatus result = FenceStatus::failed;
    std::string why;       ///< it failed
    bool was_off = false;  ///< the device reported off before it was ordered to switch
};

/// Ask this device for the node's power state, and nothing more; answer with a PowerResult.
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
};

}  // namespace inquest::agreement

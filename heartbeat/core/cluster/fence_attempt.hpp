// One attempt to fence a condemned incarnation: the tasks of one fence level, each with the member
// that runs it and its result.
//
// The attempt is committed before any device runs, and each result afterwards. A new coordinator
// continues from there, and checks a device's status before it repeats an order.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

enum class FenceStatus : std::uint8_t {
    awaited,
    done,    ///< confirmed by the device, or the self-fencing wait is over
    failed,  ///< anything else, including late and unclear answers
};

constexpr std::string_view word(FenceStatus result) {
    switch (result) {
        case FenceStatus::awaited: return "awaited";
        case FenceStatus::done: return "done";
        case FenceStatus::failed: return "failed";
    }
    return "?";
}
inline constexpr std::size_t fence_statuses = word_count<FenceStatus>();

/// The longest error text of a device.
inline constexpr std::size_t fence_why_bytes_max = 200;

struct FenceTask {
    FenceMethod method;
    FenceProof proves = FenceProof::power;  ///< of a device
    MemberId by;                            ///< the member that runs the device, if any
    FenceStatus result = FenceStatus::awaited;
    std::string why;  ///< the reason of a failure
    /// The node may have been unfencing itself with this device when the attempt began. The order
    /// "on" may land after the order "off", so this task frees no VM.
    bool races_unfencing = false;
    /// The device has shown the identity of the node's BMC, in the session that switched it off.
    bool is_own_bmc = false;

    friend bool operator==(const FenceTask&, const FenceTask&) = default;
};

/// How far the heartbeats bear out the "off" of an attempt's devices (power_off_rules.hpp).
enum class PowerCheck : std::uint8_t {
    passed,  ///< or the attempt needs none
    due,
    early,  ///< the "off" has also condemned the node, whose silence is still too short
};
inline constexpr std::size_t power_checks = 3;

struct FenceAttempt {
    std::uint64_t index = 0;       ///< of its entry: answers name it
    std::uint8_t fence_level = 0;  ///< its index in the plan
    std::vector<FenceTask> tasks;
    std::int64_t wall_seconds = 0;  ///< since 1970, by the coordinator's clock; for display
    bool reported_off = false;      ///< as in FenceBegun
    PowerCheck check = PowerCheck::passed;

    friend bool operator==(const FenceAttempt&, const FenceAttempt&) = default;
};

/// A power device has had an order, and may have switched off another member than its target.
struct PowerWatch {
    std::string device;
    std::vector<MemberId> heard{};  ///< before the order

    friend bool operator==(const PowerWatch&, const PowerWatch&) = default;
};

/// An order that a device may still carry out. It is over once order_lifetime() has passed since
/// the entry `index` was committed (fence_planning.hpp).
struct OpenOrder {
    std::uint64_t index = 0;
    Duration timeout{};  ///< of the device

    friend bool operator==(const OpenOrder&, const OpenOrder&) = default;
};

/// A node has committed that it orders this device to restore its storage access.
struct OpenUnfencing {
    std::string device;
    OpenOrder order;
    /// It replaced an open order, which may still land after this one has succeeded.
    bool repeats = false;

    friend bool operator==(const OpenUnfencing&, const OpenUnfencing&) = default;
};
inline constexpr std::size_t open_unfencings_max = 2 * fence_levels_max * fence_parts_max;

/// A recent fencing, which counts towards the limit on fencing storms.
struct RecentFence {
    std::uint64_t condemnation = 0;  ///< its index
    MemberId member;
    std::int64_t wall_seconds = 0;  ///< when its first attempt began

    friend bool operator==(const RecentFence&, const RecentFence&) = default;
};
inline constexpr std::size_t recent_fences_max = 16;

}  // namespace inquest

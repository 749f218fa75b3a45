// The self-fencing times that an incarnation has committed. They tell the others how long it may
// still run VMs after its condemnation (docs/internals/safety.md).
//
// The times belong to one boot. A node shortens them before it commits the change, and lengthens
// them only afterwards. So its real times are never longer than the committed ones.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace inquest {

enum class WatchdogKind : std::uint8_t {
    hardware,  ///< a device that resets the machine, whatever its kernel does
    software,  ///< a timer in the very kernel that it is to reset
    shared,    ///< a daemon that feeds the device for several programs, watchdog-mux
};

constexpr std::string_view word(WatchdogKind kind) {
    switch (kind) {
        case WatchdogKind::hardware: return "hardware";
        case WatchdogKind::software: return "software";
        case WatchdogKind::shared: return "shared";
    }
    return "?";
}
inline constexpr std::size_t watchdog_kinds = word_count<WatchdogKind>();

/// How this node reaches it.
enum class WatchdogDoor : std::uint8_t { device, mux };

/// Whether its reset, which no member observes, counts as a receipt. If the machine or the device
/// is of a kind that may fail, the administrator must allow that in the configuration.
enum class Trusted : std::uint8_t { no, yes };

/// A watchdog that is open and stays so for this boot.
struct Watchdog {
    WatchdogKind kind = WatchdogKind::hardware;
    Trusted trusted = Trusted::no;
    Duration reset_within{};  ///< of the last feed that a lease allowed; > 0

    friend constexpr bool operator==(const Watchdog&, const Watchdog&) = default;
};

inline constexpr Duration reset_within_max{std::chrono::hours(1)};

struct SelfFencing {
    Watchdog watchdog;
    Duration lease{};  ///< no lease of this incarnation is longer

    friend constexpr bool operator==(const SelfFencing&, const SelfFencing&) = default;
};

/// The most that each member's clock may drift from true time, in parts per million.
inline constexpr Duration::rep drift_ppm = 1000;

/// The time from a known commit of the condemnation, by the observer's clock, until a node with
/// these self-fencing times has certainly stopped. Pre: both lengths are at most an hour.
constexpr Duration self_fence_wait(const SelfFencing& self_fencing, Duration margin) {
    constexpr Duration::rep million = 1'000'000;
    const Duration::rep plain = (self_fencing.lease + self_fencing.watchdog.reset_within).count();
    const Duration::rep slow = million - drift_ppm;
    return Duration((plain / slow + 1) * (million + drift_ppm)) + margin;
}

}  // namespace inquest

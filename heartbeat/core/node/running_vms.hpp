// Whether guarded VMs may run on this node, as far as it knows.
#pragma once

#include <cstdint>
#include <string_view>

namespace inquest {

/// Running, paused, starting and coming in alike.
enum class RunningVms : std::uint8_t {
    unknown,  ///< not reported yet; treated as `some`
    none,
    some,
};

constexpr std::string_view word(RunningVms guests) {
    switch (guests) {
        case RunningVms::unknown: return "unknown";
        case RunningVms::none: return "none";
        case RunningVms::some: return "some";
    }
    return "?";
}

}  // namespace inquest

// The meaning of the named options of a VM (VmOption). An option that is absent or has a value of a
// later version has its default.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <string_view>

namespace inquest {

/// Empty where the option is absent.
std::string_view option_value(const VmSettings& settings, std::string_view name);
/// An empty value removes the option.
void set_option(VmSettings& settings, std::string_view name, std::string_view value);

/// What a shutdown from inside, or a power-off through the hypervisor, means.
enum class OnShutdown : std::uint8_t { restart, stay_off };

constexpr std::string_view word(OnShutdown policy) {
    switch (policy) {
        case OnShutdown::restart: return "restart";
        case OnShutdown::stay_off: return "stay-off";
    }
    return "?";
}

OnShutdown on_shutdown(const VmSettings& settings);

inline constexpr Duration migration_timeout_max = std::chrono::hours(24);

/// The guard aborts a migration after this time. The default is 5 minutes, and 30 s for each GiB.
Duration migration_timeout(const VmSettings& settings);

}  // namespace inquest

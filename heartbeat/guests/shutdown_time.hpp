// How long a guest may take to shut down before its guard cuts the power.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/domain/back_end.hpp"

#include <chrono>

namespace inquest::guests {

/// Inquest's option comes first, then the platform's setting, then the platform's default.
inline Duration shutdown_time(const GuardedVm& vm) {
    if (vm.settings.shutdown_timeout > Duration::zero()) return vm.settings.shutdown_timeout;
    if (vm.startup.down_seconds > 0) return std::chrono::seconds(vm.startup.down_seconds);
    return domain::back_end_of(vm.settings.definition.text()).shutdown_time;
}

}  // namespace inquest::guests

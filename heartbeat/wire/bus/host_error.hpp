// Why a node starts no VM. GuardStatus and HypervisorReport have it beside their sentence.
#pragma once

#include "heartbeat/base/words.hpp"

#include <cstdint>
#include <string_view>

namespace inquest::wire {

enum class HostError : std::uint8_t {
    none,
    no_guard,
    silent_guard,
    shutdown,
    slow_hypervisor,  ///< it has not answered yet, and has reported no error
    untested_hook,    ///< here and with a failed hook, the guard knows the state of its VMs
    failed_hook,
    other,
};

constexpr std::string_view word(HostError error) {
    switch (error) {
        case HostError::none: return "none";
        case HostError::no_guard: return "no-guard";
        case HostError::silent_guard: return "silent-guard";
        case HostError::shutdown: return "shutdown";
        case HostError::slow_hypervisor: return "slow-hypervisor";
        case HostError::untested_hook: return "untested-hook";
        case HostError::failed_hook: return "failed-hook";
        case HostError::other: return "other";
    }
    return "?";
}

inline constexpr const char* guard_absent = "inquest-guardd does not run";
inline constexpr const char* guard_silent = "inquest-guardd does not answer";
inline constexpr const char* shutting_down = "its machine is shutting down";

}  // namespace inquest::wire

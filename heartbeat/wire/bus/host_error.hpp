// The kinds of GuardStatus::error and HypervisorReport::error: why a node starts no VM.
//
// Both messages carry only the text, and members of other releases send and compare it. So the
// texts below never change, and a caller decides by host_error_of() alone.
#pragma once

#include <cstdint>
#include <string_view>

namespace inquest::wire {

inline constexpr const char* guard_absent = "inquest-guardd does not run";
inline constexpr const char* guard_silent = "inquest-guardd does not answer";
inline constexpr const char* shutting_down = "its machine is shutting down";
inline constexpr const char* not_answered_yet = "the hypervisor has not answered yet";
/// Alone while the guard tests the hook. After a failed test the reason follows.
inline constexpr const char* hook_unproven = "the hook is not proven";

enum class HostError : std::uint8_t {
    none,
    no_guard,         ///< guard_absent
    silent_guard,     ///< guard_silent
    shutdown,         ///< shutting_down
    slow_hypervisor,  ///< not_answered_yet; it has reported no error
    untested_hook,    ///< here and with a failed hook, the guard knows the state of its VMs
    failed_hook,
    other,
};

constexpr HostError host_error_of(std::string_view text) {
    if (text.empty()) return HostError::none;
    if (text == guard_absent) return HostError::no_guard;
    if (text == guard_silent) return HostError::silent_guard;
    if (text == shutting_down) return HostError::shutdown;
    if (text == not_answered_yet) return HostError::slow_hypervisor;
    if (text == hook_unproven) return HostError::untested_hook;
    return text.starts_with(hook_unproven) ? HostError::failed_hook : HostError::other;
}

}  // namespace inquest::wire

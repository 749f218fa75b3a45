// The hook script of Proxmox VE. vmguard/proxmox/user_tasks.hpp has the guard's half.
#pragma once

#include <string>
#include <string_view>

namespace inquest::hook {

inline bool is_proxmox_phase(std::string_view phase) {
    return phase == "pre-start" || phase == "pre-stop";
}

/// Returns the exit code.
int run_proxmox_phase(const std::string& id, const std::string& phase);

}  // namespace inquest::hook

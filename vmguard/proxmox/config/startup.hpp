// The key `startup` of a guest, which the web page calls "Start/Shutdown order". Pure.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/proxmox/config/syntax.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

/// Nothing for a text that Proxmox VE rejects, and then ignores. Large numbers are capped.
std::optional<VmStartup> parse_startup(const std::string& text);

inline VmStartup startup_in(const Keys& settings) {
    return parse_startup(value_of(settings, "startup")).value_or(VmStartup{});
}

}  // namespace inquest::proxmox

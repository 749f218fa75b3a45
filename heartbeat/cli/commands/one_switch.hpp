// Finds a cluster whose guarded VMs would all lose their power when its only switch reboots. For
// `arm` and `setup`. Pure.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <chrono>
#include <string>

namespace inquest::cli {

/// It outlasts a reboot of three minutes, and a port that returns 30 s after the others.
inline constexpr Duration switch_reboot_lease = std::chrono::minutes(4);

inline constexpr const char* switch_reboot_harm =
    "a reboot of the only switch would stop all guarded VMs";
inline constexpr const char* switch_reboot_remedy =
    "add a path through another switch, set lease = \"4m\" with `inquest config push`, or accept "
    "that with `inquest arm --force`";

/// True for the failure domains that the wizard gives to several cables whose ends may differ.
bool may_span_switches(const std::string& fate);

bool has_one_switch(const ClusterState& state);

bool is_stopped_by_switch_reboot(const ClusterState& state);

}  // namespace inquest::cli

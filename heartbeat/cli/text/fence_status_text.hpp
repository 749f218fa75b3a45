// Which fence devices would do their work, as a table.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

/// The probes, and below them the findings of the list that concern fencing.
std::string fence_status_text(const Screen& screen, const api::Status& status,
                              const api::Health& list);

/// Degraded where a device is not ready.
wire::Exit fence_status_exit(const api::Status& status);

bool is_node_running(const api::Status& status, const std::string& node);

/// A power device that reports a running node off. It would confirm a fence without stopping it.
/// One for each such device and node, by the current probes of all members. The subject is the
/// node.
api::Checks false_power_offs(const api::Status& status, const std::vector<FenceDevice>& devices);

}  // namespace inquest::cli

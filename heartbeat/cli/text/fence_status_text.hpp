// Which fence devices would do their work, as a table.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

/// Of the reply to `status`.
std::string fence_status_text(const Screen& screen, const Json& status);

/// Degraded where a device is not ready.
wire::Exit fence_status_exit(const Json& status);

bool is_node_running(const Json& status, const std::string& node);

/// A power device that reports a running node off. It would confirm a fence without stopping it.
struct FalsePowerOff {
    std::string node;
    std::string what;
    std::string remedy;
};

/// One for each such device and node, by the current probes of all members.
std::vector<FalsePowerOff> false_power_offs(const Json& status,
                                            const std::vector<FenceDevice>& devices);

}  // namespace inquest::cli

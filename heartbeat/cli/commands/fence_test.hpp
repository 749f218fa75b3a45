// inquest fence test: tests the fence devices of a node, and reports the result as text or JSON.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/wire/local/control.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <functional>
#include <string>

namespace inquest::cli {

/// Asks a device as a power-off would, but for the last step.
using Rehearse = std::function<wire::AgentReport(const FenceDevice&)>;

/// `{"node","from","levels":[{"level","parts":[{"part","ready","why","took_ms","steps":[..]}]}]}`.
/// `ready` is null where it cannot be rehearsed from `self`. Pre: both are members.
Json fence_test(const ClusterConfig& cluster, MemberId self, MemberId target,
                const Rehearse& rehearse);

/// One row for each device, then the result of each level. Only the JSON has every step.
/// `goes_on`: a real power-off may follow.
std::string fence_test_text(const Screen& screen, const Json& test, bool goes_on = false);
/// Healthy: all that could be rehearsed is ready; degraded: some of it; failed: nothing of it.
wire::Exit fence_test_exit(const Json& test);

/// Prints a warning if the test's status query shows that a power-off might time out.
void warn_if_slow(const FenceDevice& device, const std::string& node,
                  const wire::AgentReport& test);

}  // namespace inquest::cli

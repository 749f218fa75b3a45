// Finds the nodes whose VMs stay down after a power cut. A BMC loses power with its node, so some
// other fencing level must confirm that the node is off. For `setup`, `arm` and `doctor`.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/settings/self_fencing.hpp"

#include <span>
#include <string>
#include <vector>

namespace inquest::cli {

/// True if the plan uses a BMC, and has no level that completes without one and without a person.
bool depends_on_bmc(const FenceTopology& plan, std::span<const FenceDevice> devices,
                    Trusted watchdog);

struct BmcLossWarning {
    std::string what;
    std::string remedy;
};

/// One warning for each cause. Another node's watchdog passes until that node has opened it.
std::vector<BmcLossWarning> bmc_loss_warnings(const config::HostConfig& host, const Json& status);

/// True if a peer that is up depends on a watchdog that it has not opened yet.
bool awaits_watchdogs(const config::HostConfig& host, const Json& status);

}  // namespace inquest::cli

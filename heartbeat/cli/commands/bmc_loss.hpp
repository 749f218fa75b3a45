// Finds the nodes whose VMs stay down after a power cut. A BMC loses power with its node, so some
// other fencing level must confirm that the node is off. This predicts it from the configuration.
// Once the cluster is armed, `doctor` and `health` judge by the forecast instead.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/settings/self_fencing.hpp"

#include <span>
#include <string>
#include <vector>

namespace inquest::cli {

/// True if the plan uses a BMC, and has no level that completes without one and without a person.
bool depends_on_bmc(const FenceTopology& plan, std::span<const FenceDevice> devices,
                    Trusted watchdog);

/// One warning for each cause. Another node's watchdog passes until that node has opened it.
api::Checks bmc_loss_warnings(const config::HostConfig& host, const api::Status& status);

/// True if a peer that is up depends on a watchdog that it has not opened yet.
bool awaits_watchdogs(const config::HostConfig& host, const api::Status& status);

/// True if node.toml trusts the watchdog, but this boot has opened it without that trust.
bool is_trusted_after_reboot(const config::HostConfig& host, const api::Status& status);

}  // namespace inquest::cli

// The table [recovery] of cluster.toml: how it is read and written, and what a change of it does.
#pragma once

#include "heartbeat/config/section.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/recovery_policy.hpp"

#include <string>
#include <vector>

namespace inquest::config {

/// A key that the table lacks has its default.
RecoveryPolicy read_recovery(const Section& table, const std::vector<PathConfig>& paths);
std::string render_recovery(const RecoveryPolicy& policy);
/// One sentence for each setting that differs; never none.
std::vector<std::string> recovery_effects(const RecoveryPolicy& before, const RecoveryPolicy& now,
                                          const std::vector<AgreedPath>& paths);

}  // namespace inquest::config

// The one table of defaults for a new cluster. The wizard, its answer files and `inquest init` read
// it. Pure.
#pragma once

#include "heartbeat/core/settings/recovery_policy.hpp"

#include <set>
#include <string>
#include <string_view>

namespace inquest::config {

/// True if the wizard proposes yes to a person for this key of an answer file.
bool is_proposed(std::string_view key);

/// The keys that are yes where no person is asked.
std::set<std::string> assumed_keys();

/// Without `mend_bonds` and `detour_over`, which need what only setup finds out about the networks.
RecoveryPolicy default_recovery();

}  // namespace inquest::config

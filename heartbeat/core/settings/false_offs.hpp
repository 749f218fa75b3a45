// Finds the fencing settings that let a running host count as off, and repairs them.
//
// A host with two power supplies runs on when a level switches only one of its outlets. With
// `missing_as_off`, an agent reports a misspelt plug as off.
#pragma once

#include "heartbeat/core/settings/config.hpp"

#include <span>
#include <vector>

namespace inquest {

/// These are warnings, because the files that release 0.5 wrote must load. `config push` refuses
/// them, and so does the ledger from level 5 on.
std::vector<Problem> false_offs(const ClusterConfig& cluster);

/// The plan with all outlets of the node in each level that relies on some of them. A level that
/// has no room for them is left out.
FenceTopology with_joined_outlets(FenceTopology plan, MemberId node,
                                  std::span<const FenceDevice> devices);

/// Agents accept dashes in that name, and obey the option whatever its value.
bool is_missing_as_off(const FenceOption& option);

}  // namespace inquest

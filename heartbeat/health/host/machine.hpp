// Looks at this machine for what a daemon cannot say of itself: that it has died, stands still, or
// has no descriptors or memory left. It also collects the daemons' failed background steps.
#pragma once

#include "heartbeat/api/findings.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::health {

/// `node` is this one. The subject of a daemon's finding is "n1/inquestd". There are none unless
/// `run` is the system's own folder, since the processes of another one cannot be told apart.
std::vector<api::Finding> machine_findings(const std::filesystem::path& run,
                                           const std::string& node);

}  // namespace inquest::health

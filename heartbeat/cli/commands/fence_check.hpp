// Are the fence devices sound, as far as it can be told without asking them? inquest-fenced knows
// the agents; it is asked as a child process, so that it needs no daemon.
#pragma once

#include "heartbeat/config/complaint.hpp"
#include "heartbeat/config/host_config.hpp"

#include <filesystem>

namespace inquest::cli {

/// Lists the objections to all devices, and checks those that this node may ask against their
/// metadata. Warns where that check cannot run. An objection gets the severity `of_objections`.
config::Complaints fence_complaints(const config::HostConfig& config,
                                    const std::filesystem::path& etc,
                                    config::Severity of_objections);

}  // namespace inquest::cli

// The versions in a reply to `status`, and whether a node may go down for an upgrade. Pure.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/base/error.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

/// "Versions: n1 runs 0.6.0; n2 and n3 run 0.5.0." `installed`: the version on this node's disk.
std::string versions_sentence(const api::Status& status, const std::string& installed);

/// The members that are known to run another version than this node.
std::vector<std::string> other_versions(const api::Status& status);

/// The members that have not reported their version to this node.
std::vector<std::string> unknown_versions(const api::Status& status);

/// Why this node should not go down now; nothing if the cluster can spare it.
std::optional<Error> upgrade_obstacle(const api::Status& status);

/// The first thing that a restarted node still lacks, compared with `before`.
std::optional<std::string> lacking_after_restart(const api::Status& before,
                                                 const api::Status& status, const api::Vms& vms);

}  // namespace inquest::cli

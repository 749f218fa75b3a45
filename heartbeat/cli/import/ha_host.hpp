// Reads pve-ha-manager's files and processes on this node, and keeps the import's records.
#pragma once

#include "heartbeat/cli/import/plan/ha_cluster.hpp"
#include "heartbeat/cli/import/plan/ha_release.hpp"

#include <tl/expected.hpp>

#include <string>

namespace inquest::cli::importing {

using Done = tl::expected<void, std::string>;

tl::expected<HaCluster, std::string> read_ha_cluster();
/// Reads the resources, the CRM's status and its queue again.
Done refresh_resources(HaCluster& ha);

/// `ha` must have been refreshed just before.
ReleaseSample sample_release(const HaCluster& ha, const Words& resources);
bool lrm_runs();
bool guest_runs(const std::string& id);

/// The records are in /etc/pve, so each node has them.
Done write_record(const std::string& id, const Record& record);
Done remove_record(const std::string& id);

/// Would this node still refuse a start by ha-manager?
bool refuses_start(const HaCluster& ha, const std::string& id);

}  // namespace inquest::cli::importing

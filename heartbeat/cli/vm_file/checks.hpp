// Finds what the daemon would refuse half-way through a file. The daemon still judges each step.
#pragma once

#include "heartbeat/cli/vm_file/cluster.hpp"
#include "heartbeat/cli/vm_file/format.hpp"
#include "heartbeat/config/complaint.hpp"

#include <tl/expected.hpp>

namespace inquest::cli::vm_file {

/// `wanted`: all VMs that are guarded in the end. Returns them with each after those of its
/// `after`.
tl::expected<Vms, config::Complaints> check_and_order(const Vms& wanted, const Cluster& cluster);

/// Two VMs that must avoid each other and should share a node.
bool groups_conflict(const Vm& a, const Vm& b);

}  // namespace inquest::cli::vm_file

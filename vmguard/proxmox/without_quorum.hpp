// The votes and settings that decide how a VM may start while corosync has no quorum.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "vmguard/domain/defect.hpp"
#include "vmguard/proxmox/config/survey.hpp"
#include "vmguard/proxmox/rules/starts.hpp"

#include <string>
#include <vector>

namespace inquest::proxmox {

inline domain::Defect container_needs_quorum() {
    return {"a container needs corosync's quorum to start", "see `pvecm status`"};
}

/// `off`: the members that a receipt proves to be off.
StartWay way_to_start(const Survey& cluster, const std::vector<std::string>& off,
                      const config::ProxmoxConfig& allowed);

unsigned votes_present(const Survey& cluster);

/// Reads node.toml, so that an administrator can allow a way during the outage.
config::ProxmoxConfig allowed_here(const Survey& cluster);

/// True if a quorum may rest on `lower_expected_votes`, and so on an outdated copy of /etc/pve.
bool may_have_lowered_votes(const Survey& cluster);

}  // namespace inquest::proxmox

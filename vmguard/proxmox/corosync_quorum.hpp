// Counts corosync's votes as votequorum(5) and corosync-qdevice(8) describe them. Pure.
#pragma once

#include "heartbeat/wire/local/guard_status.hpp"
#include "vmguard/proxmox/config/survey.hpp"

namespace inquest::proxmox {

/// /etc/pve does not show whether a quorum device votes, so it counts as up.
wire::Quorum corosync_quorum(const Survey& cluster);

}  // namespace inquest::proxmox

// Reads corosync's timers as corosync.conf(5) and corosync-qnetd(8) describe them. Pure.
#pragma once

#include "heartbeat/core/settings/corosync_wait.hpp"
#include "vmguard/proxmox/config/survey.hpp"

namespace inquest::proxmox {

CorosyncWait corosync_wait(const Survey& cluster);

/// A rename that waits for corosync holds up the readers of that file. /etc/pve counts as hung only
/// if a reading takes longer than this.
Duration survey_timeout(const Survey& cluster);

}  // namespace inquest::proxmox

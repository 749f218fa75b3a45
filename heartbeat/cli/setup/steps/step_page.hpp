// Serves the status page behind the log-in of Proxmox VE.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

#include <string>

namespace inquest::cli::setup {

/// Also completes a `proxmox_page` that was written by hand, or came with a backup.
void set_up_proxmox_page(const Session& session);
void open_page_port(const Session& session, const std::string& port);

}  // namespace inquest::cli::setup

// Runs inquest-migration for the wizard, `doctor` and `reset-node`.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <string>

namespace inquest::cli {

/// The result of `inquest-migration check` (vmguard/migration/check.hpp). An empty object on
/// Proxmox VE, without the program, and if it fails.
Json migration_report(const Command& command, const std::string& peers = "");
/// The same, with a test to each node whose hypervisor runs. A failed path has `is_down` if it
/// carries no heartbeats either.
Json tested_migration_report(const Command& command);

/// `word`: on or off. The program prints its own error.
bool switch_managed_tls(const Command& command, const char* word);

/// The lines of `doctor` for a report. Only a managed setup can cause a warning.
api::Checks migration_checks(const Json& report);
/// Adds them to `checks`, in place of the daemon's line on the guard's last test.
void add_migration_checks(const Command& command, api::Checks& checks);

}  // namespace inquest::cli

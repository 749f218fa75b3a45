// The checks of `doctor` on whether the watchdog resets this machine in the promised time.
#pragma once

#include "heartbeat/api/check.hpp"

#include <filesystem>
#include <string>

namespace inquest::cli {

/// A list of checks; it is empty where node.toml names no watchdog.
api::Checks watchdog_checks(const std::filesystem::path& etc, const std::filesystem::path& state);

/// Judges the lines `Name=value` of `systemctl show`. Pure.
api::Check systemd_watchdog_check(const std::string& shown);

/// Judges the record of `inquest watchdog test` by the settings and the boot of today. Pure.
api::Check measurement_check(const std::string& record, const std::string& settings,
                             const std::string& boot_id);

}  // namespace inquest::cli

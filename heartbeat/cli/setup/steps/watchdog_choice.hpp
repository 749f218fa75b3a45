// Lists this machine's watchdogs, asks for one, and loads its driver now and at each boot.
#pragma once

#include "heartbeat/cli/setup/steps/dialogue.hpp"

#include <string>

namespace inquest::cli::setup {

/// The `device` for node.toml; empty: the answer is none.
std::string ask_watchdog_device(const Dialogue& dialogue);

}  // namespace inquest::cli::setup

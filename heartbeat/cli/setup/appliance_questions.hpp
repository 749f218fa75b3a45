// Asks for the network of the witness appliance, which has none before its setup.
#pragma once

#include "heartbeat/cli/setup/steps/answers.hpp"

namespace inquest::cli::setup {

/// The answers `network.*`. `addresses` are those of the token, by path.
Keys ask_appliance_network(const Keys& addresses);

}  // namespace inquest::cli::setup

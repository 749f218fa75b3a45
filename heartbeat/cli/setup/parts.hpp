// `inquest setup --part NAME`: what one node does for the node that applies a plan.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

/// A failure throws Stop.
void take_part(const Session& session);

}  // namespace inquest::cli::setup

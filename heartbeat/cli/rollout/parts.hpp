// `inquest setup --part NAME`: what one node does for the node that applies a plan.
#pragma once

#include "heartbeat/cli/setup/session.hpp"

namespace inquest::cli::rollout {

/// A failure throws setup::Stop.
void take_part(const setup::Session& session);

}  // namespace inquest::cli::rollout

// Looks at this node. Changes nothing.
#pragma once

#include "heartbeat/cli/setup/session.hpp"

#include <string>

namespace inquest::cli::rollout {

/// The text for decode_facts().
std::string survey_text(const setup::Session& session);

/// The first part of the host name, in lower case.
std::string short_host_name();

}  // namespace inquest::cli::rollout

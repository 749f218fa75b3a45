// Looks at this node. Changes nothing.
#pragma once

#include "heartbeat/cli/rollout/facts.hpp"
#include "heartbeat/cli/setup/hardware.hpp"
#include "heartbeat/cli/setup/session.hpp"
#include "heartbeat/config/here.hpp"

#include <string>

namespace inquest::cli::rollout {

/// Pure. `local` has the netmasks.
void add_networks(const setup::Hardware& hardware, const std::vector<config::LocalAddress>& local,
                  Facts& facts);

/// The text for decode_facts().
std::string survey_text(const setup::Session& session);

/// The first part of the host name, in lower case.
std::string short_host_name();

}  // namespace inquest::cli::rollout

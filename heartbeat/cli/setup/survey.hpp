// Looks at this node. Changes nothing.
#pragma once

#include "heartbeat/cli/setup/plan/facts.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/session.hpp"
#include "heartbeat/config/here.hpp"

#include <string>

namespace inquest::cli::setup {

/// Pure. `local` has the netmasks.
void add_networks(const Hardware& hardware, const std::vector<config::LocalAddress>& local,
                  Facts& facts);

/// The text for decode_facts().
std::string survey_text(const Session& session);

}  // namespace inquest::cli::setup

// What the history of the paths says, in sentences below `paths`.
#pragma once

#include "heartbeat/api/paths.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <string>

namespace inquest::cli {

/// One line for each path or leg whose alerts are held back; empty: there is none.
std::string flapping_text(const Screen& screen, const api::Paths& reply);

/// "lan-a and lan-b were lost together 4 times out of 4: they share something."
std::string lost_together_text(const Screen& screen, const api::Paths& reply);

}  // namespace inquest::cli

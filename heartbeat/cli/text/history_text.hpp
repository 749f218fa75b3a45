// What the history of the paths says, in sentences below `status` and `paths`.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <string>

namespace inquest::cli {

/// One line for each path or leg whose alerts are held back; empty: there is none.
std::string flapping_text(const Screen& screen, const Json& reply);

/// "lan-a and lan-b were lost together 4 times out of 4: they share something."
std::string lost_together_text(const Screen& screen, const Json& reply);

}  // namespace inquest::cli

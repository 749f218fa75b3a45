// Finds out what standard output can show.
#pragma once

#include "heartbeat/cli/text/screen.hpp"

namespace inquest::cli {

/// The screen that standard output is: a terminal with its width, or a pipe.
Screen screen_here();

}  // namespace inquest::cli

// Finds out what standard output can show.
#pragma once

#include "heartbeat/cli/text/screen.hpp"

#include <string>

namespace inquest::cli {

/// The screen that standard output is: a terminal with its width, or a pipe.
Screen screen_here();

/// `line` with its end. If standard error is a terminal, it is wrapped between words.
std::string error_line(const std::string& line);

}  // namespace inquest::cli

// Finds out what standard output can show.
#pragma once

#include "heartbeat/cli/text/screen.hpp"

#include <string>
#include <string_view>

namespace inquest::cli {

/// The screen that standard output is: a terminal with its width, or a pipe.
Screen screen_here();

/// `line` with its end. If standard error is a terminal, it is wrapped between words.
std::string error_line(const std::string& line);

/// `text` with its control characters escaped, except line ends, tabs and this program's colours.
std::string terminal_text(std::string_view text);

/// To standard output, for the caller's own escape sequences.
void print_unfiltered(std::string_view text);

}  // namespace inquest::cli

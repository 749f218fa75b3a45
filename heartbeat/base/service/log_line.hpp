// The log of a daemon that says little: a line at a time on standard error, for journald or a
// terminal.
#pragma once

#include <string>
#include <string_view>

namespace inquest::service {

/// Rather nothing than to wait for whoever reads the log.
void log_line(std::string_view program, const std::string& text);

/// For the start of a daemon. journald files these lines under their priority.
void log_error(std::string_view program, const std::string& text);
void log_warning(std::string_view program, const std::string& text);

}  // namespace inquest::service

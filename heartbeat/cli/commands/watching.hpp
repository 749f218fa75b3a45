// `inquest status --watch`: one screen that stays true until `q`.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/health/host/asking.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>

namespace inquest::cli {

/// A status as `command` wants it: a text, with the matrix or what is wrong in it, or JSON.
std::string status_drawing(const Command& command, const Screen& screen,
                           const health::Survey& seen);

/// Draws it again every second. A daemon that goes away is shown as such and asked again: a watch
/// should span its restart. In a pipe it goes on until that ends.
wire::Exit watch_status(const Command& command);

}  // namespace inquest::cli

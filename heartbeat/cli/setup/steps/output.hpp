// How setup prints, and how it ends after a failure.
#pragma once

#include "heartbeat/wire/local/control.hpp"

#include <string>

namespace inquest::cli::setup {

/// Ends the setup. Its reason is printed already.
struct Stop {
    wire::Exit exit = wire::Exit::failed;
};

[[noreturn]] void stop(const std::string& why, const std::string& remedy);

/// Prints a paragraph.
void tell(const std::string& text);
void heading(const std::string& title);

}  // namespace inquest::cli::setup

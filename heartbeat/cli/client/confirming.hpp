// A person confirms what cannot be taken back: they type the word that names it.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

/// A line of standard input. Nothing at its end, or if the line is longer than 1 MiB.
std::optional<std::string> input_line();

/// Shows `prompt`, and reads a line from standard input: is it `word`?
bool is_typed(const std::string& prompt, const std::string& word);

/// False in a script.
bool can_ask();

/// Asks a question for yes or no; Enter means no. Without a terminal it asks nothing, and the
/// answer is yes. So a step that can lose data must check can_ask() first.
bool may_go_on(const std::string& question);

/// Does the person mean the cluster of this name? It is typed, or was given with --confirm.
bool is_confirmed(const Command& command, const std::string& cluster);
/// Says that they did not.
wire::Exit not_confirmed();

/// The system's name for whoever runs this, also through sudo(8); without spaces, 1 to 63 bytes.
std::string user();

}  // namespace inquest::cli

// The parts that the grammars of all verbs share.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/config/duration.hpp"

#include <CLI/CLI.hpp>

#include <string>

namespace inquest::cli {

inline std::string length_problem(const std::string& typed) {
    const auto length = config::parse_duration(typed);
    if (!length) return length.error() + "; write a duration such as 30s or 1h";
    return *length > Duration::zero() ? "" : "the duration must be above 0";
}

inline const CLI::Validator is_length(length_problem, "LENGTH", "length");

inline CLI::App* add_verb(CLI::App& app, Command& command, const char* name, Verb meant,
                          const char* what, const char* more) {
    CLI::App* added = app.add_subcommand(name, what);
    added->footer(more);
    added->callback([&command, meant] { command.verb = meant; });
    return added;
}

}  // namespace inquest::cli

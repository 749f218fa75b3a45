// The drill's terminal. No read blocks, so the cluster is watched while a question is open.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <functional>
#include <string>
#include <vector>

namespace inquest::cli::drill {

/// Thrown to end the drill early. The report is still written.
struct DrillStopped {
    std::string why;
};

/// Sleeps until the next sample is due. Throws DrillStopped after a signal.
void await_next_sample();

class Console {
 public:
    /// From now on Ctrl-C, SIGTERM and a lost terminal make the next wait throw DrillStopped.
    explicit Console(const Command& command);

    /// To standard output, or with --json to standard error.
    void write(const std::string& shown) const;
    void write_paragraph(const std::string& words) const;

    /// Asks until one of `choices` is typed, and calls `watch` meanwhile and after the answer.
    /// Throws DrillStopped for `q` and at the end of the input.
    std::string choose(const std::string& prompt, const std::vector<std::string>& choices,
                       const std::function<void()>& watch) const;

    /// Runs `inquest WORDS` as a child process, which Ctrl-C can end without ending this one.
    wire::Exit run_inquest(const std::vector<std::string>& words) const;

 private:
    const Command& command_;
};

}  // namespace inquest::cli::drill

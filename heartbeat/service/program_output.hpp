// Runs a program of this host and reads its answer, within a limit of time and length.
#pragma once

#include "heartbeat/base/time.hpp"

#include <string>
#include <sys/types.h>
#include <vector>

namespace inquest::service {

struct ProgramOutput {
    std::string text;         ///< empty: the program is missing, or has nothing to say
    bool is_late = false;     ///< it has not answered in time
    bool has_failed = false;  ///< it has not started, not exited with 0, or said too much
};

enum class Errors : std::uint8_t { dropped, kept };

/// `words`: the program, which is looked for in PATH, and its arguments. Secrets go into `input`.
ProgramOutput output_of(std::vector<const char*> words, Duration patience,
                        Errors errors = Errors::dropped, const std::string& input = "");

/// Runs a program on this process's terminal, for as long as it takes. Has it ended with 0?
bool succeeds(const std::vector<std::string>& words);

/// Starts a program that writes to the descriptor `output`. 0: there is no such program here.
pid_t begin_program(std::vector<const char*> words, int output, Errors errors, int input = -1);

}  // namespace inquest::service

// Runs a program of this host and reads its answer, within a limit of time and length.
#pragma once

#include "heartbeat/base/time.hpp"

#include <string>
#include <vector>

namespace inquest::service {

struct ProgramOutput {
    std::string text;      ///< empty: the program is missing, or has nothing to say
    bool is_late = false;  ///< it has not answered in time
};

enum class Errors : std::uint8_t { dropped, kept };

/// `words`: the program, which is looked for in PATH, and its arguments.
ProgramOutput output_of(std::vector<const char*> words, Duration patience,
                        Errors errors = Errors::dropped);

/// Runs a program on this process's terminal, for as long as it takes. Has it ended with 0?
bool succeeds(const std::vector<std::string>& words);

}  // namespace inquest::service

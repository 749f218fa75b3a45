// Starts the programs of this host. Only fence agents start elsewhere (fence/spawn.hpp).
#pragma once

#include "heartbeat/base/time.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <string>
#include <sys/types.h>
#include <system_error>
#include <vector>

namespace inquest::service {

struct ProgramOutput {
    std::string text;         ///< empty: the program is missing, or has nothing to say
    bool is_late = false;     ///< it has not answered in time
    bool has_failed = false;  ///< it has not started, not exited with 0, or said too much
    bool was_killed = false;  ///< a signal has ended it
};

/// Descriptors for the standard streams of a new program; -1: it inherits this process's.
struct Streams {
    int input = -1;
    int output = -1;
    int errors = -1;
};
enum class Session : std::uint8_t { same, own };

/// `words`: the program, which is searched in PATH, and its arguments. The caller reaps the child.
tl::expected<pid_t, std::error_code> start_program(std::vector<const char*> words, Streams streams,
                                                   Session session = Session::same);

enum class Errors : std::uint8_t { dropped, kept };

/// `words`: the program, which is looked for in PATH, and its arguments. Secrets go into `input`.
ProgramOutput output_of(std::vector<const char*> words, Duration patience,
                        Errors errors = Errors::dropped, const std::string& input = "");

/// Runs a program on this process's terminal, for as long as it takes. Has it ended with 0?
bool succeeds(const std::vector<std::string>& words);

/// Starts a program that writes to the descriptor `output`. 0: there is no such program here.
pid_t begin_program(std::vector<const char*> words, int output, Errors errors, int input = -1);

}  // namespace inquest::service

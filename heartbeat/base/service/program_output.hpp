// Runs a program of this host with a timeout, and reads its output.
#pragma once

#include "heartbeat/base/service/child.hpp"
#include "heartbeat/base/time.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::service {

/// False at the timeout, or once `may_go_on` returns false. That is called every 20 ms, and when a
/// descriptor of `watched` is readable. The child is not reaped, so its ID is still safe to kill.
bool ends_within(pid_t child, Duration timeout, const std::function<bool()>& may_go_on = {},
                 const std::vector<int>& watched = {});

/// `kept`: they become a part of the output.
enum class Errors : std::uint8_t { dropped, kept, apart };
using LineReader = std::function<void(std::string_view line)>;

struct ProgramCall {
    std::vector<const char*> words;  ///< as for start_program
    std::string_view input{};        ///< the place for secrets
    Duration timeout{};
    Errors errors = Errors::dropped;
    /// For each stream. The default holds a large CIB, or all the events that a node keeps.
    std::size_t bytes_max = std::size_t{32} << 20;
    LineReader on_output{};  ///< gets each line at once, without its end
    LineReader on_errors{};
};

struct ProgramEnd {
    int status = -1;  ///< of waitpid(2)
    std::string output{};
    std::string errors{};
};

/// Kills the program at the timeout (ETIMEDOUT), or when it prints too much (EFBIG).
Result<ProgramEnd> run_to_end(const ProgramCall& call);

struct ProgramOutput {
    std::string text;         ///< empty: the program is missing, or has nothing to say
    bool is_late = false;     ///< it has not answered in time
    bool has_failed = false;  ///< it has not started, not exited with 0, or said too much
    bool was_killed = false;  ///< a signal has ended it
};

/// The short form of run_to_end.
ProgramOutput output_of(std::vector<const char*> words, Duration timeout,
                        Errors errors = Errors::dropped, const std::string& input = "");

/// The result points into `words`.
std::vector<const char*> c_strings(const std::vector<std::string>& words);

/// Runs a program on this process's terminal, for as long as it takes. Has it ended with 0?
bool succeeds(const std::vector<std::string>& words);

/// Starts a program that writes to `output`. Without an `input` it reads /dev/null.
Result<pid_t> start_writing_to(std::vector<const char*> words, int output, Errors errors,
                               int input = -1);

}  // namespace inquest::service

// Runs a command as root on a node: directly on this one, by the OpenSSH client on the others.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/remote/host.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <tl/expected.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::remote {

using Words = std::vector<std::string>;
using LineReader = std::function<void(std::string_view line)>;

struct Call {
    Words words;          ///< each arrives unchanged; `ps` shows them, so never a secret
    std::string input{};  ///< the command's standard input
    Duration timeout = std::chrono::minutes(2);
    LineReader on_output{};  ///< gets each line of standard output at once, without its end
    LineReader on_errors{};  ///< the same for standard error
};

/// The command ran to its end, with any exit code.
struct Outcome {
    int exit = 0;
    std::string output{};
    std::string errors{};

    /// The last line of `errors`, else of `output`, else the exit code.
    std::string last_line() const;
};

struct Failure {
    /// The first four are in the order of a log-in's steps.
    enum class Kind : std::uint8_t {
        unreachable,
        unknown_key,
        changed_key,
        no_login,
        no_ssh,       ///< this node has no client
        no_program,   ///< that node lacks the command
        interrupted,  ///< by the timeout or a lost connection; the command may still run
    };
    Kind kind;
    wire::ErrorReply refusal;  ///< names the node and the remedy; for refused() or refusal_text()
};

/// Finds an address at which root can log in. At a terminal it shows an unknown host key and asks
/// whether to trust it. run() does this by itself; call it first to have all questions and errors
/// before anything changes.
std::optional<Failure> connect(const Host& host);

/// Never starts the command twice. Threads may call it at the same time, after connect().
tl::expected<Outcome, Failure> run(const Host& host, const Call& call);

/// The standard output of a command that must exit with 0. `what` begins the refusal otherwise.
tl::expected<std::string, wire::ErrorReply> output_on(const Host& host, const Call& call,
                                                      const std::string& what);

/// Runs an `inquest` command for as long as it takes, with its standard output on the descriptor
/// `output`. At a terminal it can ask the person.
tl::expected<wire::Exit, Failure> run_attached(const Host& host, const Words& words, int output);

/// `inquest ARGUMENTS...`: here this program with the folders of `command`, elsewhere the node's
/// own program with its default folders.
Words inquest_words(const Host& host, const Command& command, const Words& arguments);

}  // namespace inquest::cli::remote

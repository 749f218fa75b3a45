#include "heartbeat/cli/remote/process.hpp"

namespace inquest::cli::remote {
namespace {

/// Holds a package.
constexpr std::size_t stream_bytes_max = std::size_t{256} << 20;

/// As a shell reports it.
int exit_code(int status) {
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace

Result<Outcome> run_process(const Call& call) {
    auto end = service::run_to_end({service::c_strings(call.words), call.input, call.timeout,
                                    service::Errors::apart, stream_bytes_max, call.on_output,
                                    call.on_errors});
    if (!end) return tl::unexpected(end.error());
    return Outcome{exit_code(end->status), std::move(end->output), std::move(end->errors)};
}

Result<int> run_process_on(const Words& words, service::Streams streams) {
    return service::start_program(service::c_strings(words), streams)
        .map(service::reap)
        .map(exit_code);
}

}  // namespace inquest::cli::remote

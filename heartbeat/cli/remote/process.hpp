// Runs a program of this machine, and reads its two output streams apart.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/remote/remote.hpp"

namespace inquest::cli::remote {

/// Kills the program at the timeout (ETIMEDOUT), or when it prints without bounds (EFBIG).
Result<Outcome> run_process(const Call& call);

/// Waits without a limit, and returns the exit code.
Result<int> run_process_on(const Words& words, service::Streams streams);

}  // namespace inquest::cli::remote

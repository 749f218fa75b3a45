// Faults of this machine and of Inquest's processes on it. The command looks for itself, since a
// daemon that is stopped or starved cannot report that.
#pragma once

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <filesystem>

namespace inquest::cli {

/// A list of `{"what","remedy"}`. It is empty for another folder than /run/inquest, whose daemons
/// could not be told from those of the system.
Json machine_faults(const std::filesystem::path& run);

/// Adds them to a status as `machine_faults`. Without a status, one of inquestd is the cause.
Or<Json> with_machine_faults(Or<Json> status, const std::filesystem::path& run);

}  // namespace inquest::cli

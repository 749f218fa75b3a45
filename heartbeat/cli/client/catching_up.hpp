// A command that changes the cluster judges its arguments by this node's state, which may be old.
// So it first has the node catch up: then a refusal, or "nothing differs", was true at some moment
// after the command began.
#pragma once

#include "heartbeat/cli/client/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/waiting.hpp"

#include <functional>
#include <optional>
#include <string>

namespace inquest::cli {

/// The cluster's level; 0 where inquestd does not tell one.
Level cluster_level(const Command& command);

/// Waits until this node has applied everything that was committed before the call. Returns the
/// refusal if that takes too long. Nothing also where there is no barrier: without a daemon or a
/// membership, or below level 3.
std::optional<wire::ErrorReply> catch_up(const Command& command, const std::string& what,
                                         Waiting& waiting);

/// Runs a changing command after a short try to catch up. A node that cannot may still submit the
/// change; if the command fails there, the user is told that its reason may be out of date.
wire::Exit run_caught_up(const Command& command, const std::function<wire::Exit()>& run);

}  // namespace inquest::cli

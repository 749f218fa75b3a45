// A command that changes the cluster judges its arguments by this node's state, which may be old.
// So it has the node catch up, after it has checked its syntax and before it reads that state. Then
// a refusal, "nothing differs" and all that the change takes from the state were true at some
// moment after the command began. Without a coordinator it ends as a change does without a quorum.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/waiting.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

/// Waits until this node has applied everything that was committed before the call. Returns the
/// refusal if that takes too long. Nothing also where there is no barrier: without a daemon or a
/// membership.
std::optional<wire::ErrorReply> catch_up(const Command& command, const std::string& what,
                                         Waiting& waiting);

/// As agree(), for a change that takes nothing from this node's state but the number of `node`.
/// After a short try to catch up it is submitted anyway, so a node that can send but not receive
/// still gets it through. A refusal of the name counts only after the node has caught up.
Or<Agreed> agree_about(const Command& command, const std::string& node, const wire::Change& change,
                       const std::string& what, Waiting& waiting);

}  // namespace inquest::cli

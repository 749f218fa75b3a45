// Waiting until the newest key signs: everybody has to understand it first.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <string>

namespace inquest::cli {

/// Is a new key agreed on that does not sign yet? By inquestd's answer to `ledger`.
bool key_waits(const Json& ledger);

/// The first answer to `ledger` in which no key waits; it refuses with `what` and `next` when the
/// time runs out, and without `--timeout` as soon as the key waits for a node that stays away.
Or<Json> ledger_after_key_change(const Command& command, const std::string& what,
                                 const std::string& next, Waiting& waiting);

/// Healthy: it signs. Degraded: it is agreed on and still waits for members that are not reached;
/// it takes over by itself when they are back or removed. `what` begins that message.
wire::Exit wait_for_key(const Command& command, const std::string& what, Waiting& waiting);

/// Names the nodes that have used their token between two answers to `ledger`.
void tell_who_joined(const Json& before, const Json& after);

}  // namespace inquest::cli

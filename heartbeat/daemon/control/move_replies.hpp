// What the control socket answers about moves that a command is about to ask for, as JSON.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"

#include <string>

namespace inquest::daemon {

/// Whether the VM can go to that node on request. Each text is empty where it does not apply:
///
///     {"obstacle":"n2 is in maintenance","warning":"","lacks_uplink":false,"restart_reason":""}
LongReply fit_reply(const ReplyContext& context, const std::string& vm, const std::string& node);

/// The moves that empty the node, those that refill it once its maintenance ends, and the names of
/// the VMs that are on their way to it. `to` is empty where no node can take the VM. `drain`
/// ignores failed moves, and `retry` is the same plan with their targets ranked last.
///
///     {"drain":[MOVE],"retry":[MOVE],"return":[MOVE],"arriving":["db"]}
///     MOVE: {"uuid":..,"vm":"web","from":"n1","to":"n2","restart_reason":"","under_way":false,
///            "stays_for_uplink":false,"was_cancelled":false}
LongReply drain_reply(const ReplyContext& context, const std::string& node);

}  // namespace inquest::daemon

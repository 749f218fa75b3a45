// The reply to `inquest status`: this node, its peers, fencing and the VMs.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/daemon/host/reply.hpp"

namespace inquest::daemon {

/// Copies what it needs. The caller may run the result on another thread.
LongReply status_reply(const ReplyContext& k);

}  // namespace inquest::daemon

// The reply to `inquest status`: this node, its peers, fencing and the VMs.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/daemon/host/reply.hpp"

#include <functional>

namespace inquest::daemon {

/// Copies what it needs. The caller may run the result on another thread.
std::function<api::Status()> status_of(const ReplyContext& k);
LongReply status_reply(const ReplyContext& k);

}  // namespace inquest::daemon

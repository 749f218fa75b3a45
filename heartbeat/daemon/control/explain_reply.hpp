// The reply to `inquest explain`: the tree of reasons for the state of a node or a VM.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"

#include <string>

namespace inquest::daemon {

/// `node` is the name of a node or a VM, or "self". Returns an error reply for an unknown name.
std::string explain_reply(const ReplyContext& k, const std::string& node);

}  // namespace inquest::daemon

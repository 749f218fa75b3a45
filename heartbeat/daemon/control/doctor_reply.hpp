// The reply to `inquest doctor`: the checks that only the running daemon can make.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"

#include <string>

namespace inquest::daemon {

std::string doctor_reply(const ReplyContext& context);

}  // namespace inquest::daemon

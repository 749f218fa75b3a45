// The reply to `inquest doctor`: the probes that only the running daemon can make. A probe gives
// no row for a fault that `status`, `vms` or `paths` show: heartbeat/health adds those rows.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"

#include <string>

namespace inquest::daemon {

std::string doctor_reply(const ReplyContext& context);

}  // namespace inquest::daemon

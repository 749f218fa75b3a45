// What is counted for machines to watch: how well this daemon itself does.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace inquest::daemon {

/// Beats and datagrams that were refused since the start, by reason.
std::map<std::string, std::uint64_t> refused_beats(const ReplyContext& context);

std::string health_reply(const ReplyContext& context);

}  // namespace inquest::daemon

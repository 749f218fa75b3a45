// The reply to `inquest paths`: each path with its local end and its state towards each peer.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"

#include <nlohmann/json.hpp>

#include <string>

namespace inquest::daemon {

std::string paths_reply(const ReplyContext& k);

/// The state of one path to one peer. `status` lists the same fields.
nlohmann::ordered_json path_of_peer(const PathReport& path, const ReplyContext& k);

}  // namespace inquest::daemon

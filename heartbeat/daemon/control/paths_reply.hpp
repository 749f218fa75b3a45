// The reply to `inquest paths`: each path with its local end and its state towards each peer.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"

#include <string>

namespace inquest::daemon {

api::Paths paths_of(const ReplyContext& k);
std::string paths_reply(const ReplyContext& k);

/// The state of one path to one peer, for `status`.
api::PeerPath path_of_peer(const PathReport& path, const ReplyContext& k);

}  // namespace inquest::daemon

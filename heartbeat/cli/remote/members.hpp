// Reaches a member of this node's cluster.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/remote/remote.hpp"

namespace inquest::cli::remote {

/// Those that have joined, without this node.
Words other_members(const api::Status& status);

/// Logs in, and checks that the machine is that member: its name may also be a stranger's in DNS.
tl::expected<Host, wire::ErrorReply> reach_member(const Command& command, const std::string& name);

}  // namespace inquest::cli::remote

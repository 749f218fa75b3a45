// The lines of `inquest doctor` that inquestd contributes.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace inquest::daemon {

/// Adds the lines on each path: this node's end of it, and the peers that are silent on it.
void check_paths(const ReplyContext& context, const NodeReport& report, api::Checks& checks);

/// Adds the lines on the links, bonds and routes below the paths.
void check_links(const ReplyContext& context, api::Checks& checks);

/// The line on peers that the bus does not reach on a path. It blames the bus port only where their
/// heartbeats pass.
api::Check bus_down_check(const ReplyContext& context, const NodeReport& report, std::size_t path,
                          const std::vector<std::string>& peers);

/// Adds a line if this node is to listen for kernel panics.
void check_panic_reception(const ReplyContext& context, api::Checks& checks);

/// Adds the lines on the guarded VMs, and on this node as a place for them.
void check_guard(const ReplyContext& context, api::Checks& checks);

}  // namespace inquest::daemon

// The lines of `inquest doctor` that inquestd contributes.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"

namespace inquest::daemon {

/// Adds the lines on this node's end of each path that works.
void check_paths(const ReplyContext& context, api::Checks& checks);

/// Adds the lines on the links, bonds and routes below the paths.
void check_links(const ReplyContext& context, api::Checks& checks);

/// Adds a line for each path whose detours cannot work.
void check_detours(const ReplyContext& context, api::Checks& checks);

/// Adds a line if this node is to listen for kernel panics.
void check_panic_reception(const ReplyContext& context, api::Checks& checks);

/// Adds the lines on the guarded VMs, and on this node as a place for them.
void check_guard(const ReplyContext& context, api::Checks& checks);

}  // namespace inquest::daemon

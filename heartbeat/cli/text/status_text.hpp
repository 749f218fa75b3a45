// `inquest status`: the cluster on one screen, and what the process exits with.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>

namespace inquest::cli {

/// True if the VM needs no attention.
bool is_at_ease(const Json& vm);

/// The headline, and one line a peer with its verdict, its paths and the reason.
std::string status_text(const Screen& screen, const Json& status);

/// No quorum where this node has none or is isolated; degraded where a verdict is anything but
/// `alive` or `left`, or this node cannot testify; else healthy.
wire::Exit status_exit(const Json& status);

/// Weaknesses that cost nothing until the next fault: paths that fail together, and nodes that no
/// fence device would switch off. `join` and `arm` repeat them.
std::string warnings_text(const Screen& screen, const Json& status);

}  // namespace inquest::cli

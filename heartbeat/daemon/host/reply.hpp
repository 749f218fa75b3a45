// An answer on the control socket.
#pragma once

#include <functional>
#include <string>
#include <variant>

namespace inquest::daemon {

/// Writes an answer whose length grows with the cluster. It runs on a thread of ordinary priority,
/// so that no beat waits for it, and reads only what it owns.
using LongReply = std::function<std::string()>;

using Reply = std::variant<std::string, LongReply>;

}  // namespace inquest::daemon

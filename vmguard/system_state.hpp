// Is the machine shutting down? A restart, a stop and an upgrade send the same SIGTERM as a
// shutdown, and only systemd knows which it is.
#pragma once

namespace inquest::vmguard {

enum class SystemState { stopping, staying_up, unknown };

/// Waits up to ten seconds. A machine without systemd stays up.
SystemState ask_system_state();

}  // namespace inquest::vmguard

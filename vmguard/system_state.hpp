// Is the machine shutting down? A restart, a stop and an upgrade send the same SIGTERM as a
// shutdown, and only systemd knows which it is.
#pragma once

#include "vmguard/rules/stop_order.hpp"

namespace inquest::vmguard {

enum class SystemState { stopping, staying_up, unknown };

/// Waits up to ten seconds. A machine without systemd stays up.
SystemState ask_system_state();

/// Without an answer it returns a power-off within systemd's default time.
MachineStop ask_machine_stop();

/// systemd restarts no unit that it has begun to stop. This queues a start of Inquest's services,
/// which follows the guard's exit. False: systemd has refused.
bool queue_own_start();

}  // namespace inquest::vmguard

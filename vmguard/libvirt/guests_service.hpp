// Runs the stop of libvirt-guests before its unit does, which systemd orders after the guard's
// exit. The script keeps a list of the guests that it has handled, and then skips a second stop.
#pragma once

#include "heartbeat/base/error.hpp"

#include <optional>

namespace inquest::vmguard {

/// Shuts down or saves every active domain, as the administrator has configured it, and waits for
/// that. It does nothing unless the unit is active and runs libvirt's own script.
std::optional<Error> stop_libvirt_guests();

/// Drops that list after a cancelled shutdown, so that the next one stops the guests again.
void restart_libvirt_guests();

}  // namespace inquest::vmguard

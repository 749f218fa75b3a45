// The timeouts that are compiled into Proxmox VE's watchdog-mux, which cannot be asked for them.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>

namespace inquest::config {

inline constexpr Duration mux_client_timeout = std::chrono::seconds(60);
inline constexpr Duration mux_device_timeout = std::chrono::seconds(10);

}  // namespace inquest::config

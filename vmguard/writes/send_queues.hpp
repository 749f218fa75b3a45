// SIGKILL cancels a synchronous write on CephFS. The kernel never sends it again, but what it has
// already handed to TCP is delivered, on a connection that stays open and carries other traffic.
// That has ended when the peer has acknowledged all bytes that were queued when the process ended.
#pragma once

#include "heartbeat/base/error.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::writes {

struct Ports {
    std::uint16_t first = 0;
    std::uint16_t last = 0;

    constexpr bool has(unsigned long port) const { return first <= port && port <= last; }
};

/// ms_bind_port_min and ms_bind_port_max of Ceph's daemons.
inline constexpr Ports osd_ports{6800, 7568};

/// Waits until the peers at those ports have acknowledged all that this node has queued for them by
/// now. Returns an error if they have not done so within `patience`.
std::optional<Error> await_acknowledgements(Ports ports, std::chrono::milliseconds patience);

}  // namespace inquest::writes

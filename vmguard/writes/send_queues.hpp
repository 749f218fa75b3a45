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

/// How the kernel treats the unacknowledged data of one connection.
struct Sending {
    bool is_closed = false;  ///< no process has the socket
    bool has_timer = true;   ///< a closed socket of the kernel's own has none
    bool is_retransmitting = false;
    bool has_local_packets = true;  ///< in a queue of this host or of its card
    std::chrono::milliseconds since_last_try{};
    std::chrono::milliseconds until_next_try{};
};

/// True if no process has the socket and no packet is in flight, so a reset discards all its data.
bool is_abandoned(const Sending& sending);

/// Before Linux 6.11, `tcp_abort` may leave a closed socket in the kernel's table for ever.
bool can_reset_closed_sockets(const std::string& kernel_release);

/// Resets the abandoned connections to those ports, if the kernel lets it. That proves nothing: the
/// caller still has to see that they are gone.
void reset_abandoned_connections(Ports ports);

}  // namespace inquest::writes

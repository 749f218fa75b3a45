// The send buffer of a socket whose datagrams can leave by more than one card.
//
// The kernel charges a datagram to its socket until the card has sent it. A stuck card would so
// fill an ordinary buffer in seconds, and silence the socket on a bond's other leg and towards the
// other peers of a mesh. The size is only a limit: the card's queue bounds the memory in use.
#pragma once

#include <sys/socket.h>

namespace inquest {

/// The kernel doubles it. fq_codel, the longest of the usual queues, holds 32 MiB.
inline constexpr int send_buffer_bytes = 64 * 1024 * 1024;

/// Without CAP_NET_ADMIN the socket gets net.core.wmem_max.
inline void grow_send_buffer(int socket) {
    constexpr socklen_t size = sizeof send_buffer_bytes;
    if (::setsockopt(socket, SOL_SOCKET, SO_SNDBUFFORCE, &send_buffer_bytes, size) != 0)
        ::setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &send_buffer_bytes, size);
}

}  // namespace inquest

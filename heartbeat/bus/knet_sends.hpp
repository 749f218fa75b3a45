// Turns a datagram that knet cannot send into one that the network has lost.
//
// libknet repeats a send that fails with ENOBUFS or EAGAIN without end, with its locks held, and
// after ENETUNREACH it skips the peer's other links. So one sick card would stop all paths. It has
// no setting for this and hides its sockets. The program therefore defines sendto() and sendmsg()
// itself, and the dynamic linker binds libknet to those.
//
// It also defines getifaddrs(), which fails on knet's threads. libknet 1.31 calls it while it
// receives, whenever a link comes up, and would wait for a hung driver only to improve a trace
// line.
// Source: transport_udp.c, threads_tx.c and links.c of kronosnet 1.25 and 1.35.
#pragma once

#include <cstdint>

namespace inquest::bus {

/// Applies to all of this process's datagrams to `port`, from now on. Other sends are unchanged.
void drop_failed_sends_to(std::uint16_t port);

}  // namespace inquest::bus

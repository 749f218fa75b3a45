// Reads the bridges' tables from the kernel, and sends the frames of announcements.hpp.
//
// Source: Linux 6.1, net/bridge/br_fdb.c and br_netlink.c.
#pragma once

#include "heartbeat/base/result.hpp"
#include "netmon/announcements.hpp"
#include "netmon/link.hpp"

namespace inquest::netmon {

/// Announces each guest behind the bond once. The call waits for the RTNL lock, and needs
/// CAP_NET_RAW. Errors: libnl's, or that of a frame that could not be sent; the others still are.
/// It updates `seen` as recall_guests() does, and with `no_link` it does nothing else.
[[nodiscard]] Result<void> announce_guests(LinkIndex bond, SeenAddresses& seen, Instant now);

}  // namespace inquest::netmon

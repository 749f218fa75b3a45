// Storage clients inside QEMU (librbd, Gluster, iSCSI, NBD) die with it. The kernel still delivers
// what they have written to their sockets, and retransmits it for about 100 s.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/domain/disks.hpp"

#include <istream>
#include <optional>
#include <string>

namespace inquest::writes {

/// True if `table`, in the format of /proc/net/tcp, has a closed connection with unacknowledged
/// data for a port that serves this source.
bool has_unsent_data(std::istream& table, const domain::Source& source);

/// Why this node may still send data to that source; nothing if it cannot.
std::optional<Error> unsent_data(const domain::Source& source);

}  // namespace inquest::writes

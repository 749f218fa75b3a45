// How long multipath may hold a read before it uses another path.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>

namespace inquest {

/// A read that hangs on a SAN gets this time on top of `storage_timeout`. Linux gives a SCSI
/// command 30 s, and open-iscsi needs about 25 s to give up a path that fails in one direction.
inline constexpr Duration path_failover_allowance = std::chrono::seconds(20);

}  // namespace inquest

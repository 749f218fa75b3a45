// Finds the interface that the UDP socket of a path is bound to.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/paths/endpoint.hpp"

#include <string>

namespace inquest::paths {

struct LocalInterface {
    std::string name;
    /// The address is on several interfaces, or on `lo` or a dummy. Heartbeats then arrive on other
    /// interfaces than `name`, so the socket must not be bound to it.
    bool is_routed = false;
};

/// The interface that has `local` now; `expected` if that one has it, or none does.
/// Error: EADDRNOTAVAIL if none does and none is expected. It waits for the RTNL lock.
[[nodiscard]] Result<LocalInterface> interface_of(const Endpoint& local,
                                                  const std::string& expected);

}  // namespace inquest::paths

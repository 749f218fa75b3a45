// How long /etc/pve takes no change after a node of Proxmox VE has died. A VM's file moves only
// after that.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>

namespace inquest {

/// Both are zero without corosync.
struct CorosyncWait {
    static constexpr Duration max = std::chrono::hours(1);

    Duration current{};
    Duration offered{};  ///< with the timers that the forecast advises

    friend bool operator==(const CorosyncWait&, const CorosyncWait&) = default;
};

}  // namespace inquest

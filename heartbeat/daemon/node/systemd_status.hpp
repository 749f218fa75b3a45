// The status line of `systemctl status inquestd`, and the keep-alive of systemd's service watchdog.
//
// The caller calls update() in each wake. If the event loop stalls, the keep-alive stops.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"

#include <cstddef>
#include <string_view>
#include <tuple>

namespace inquest::daemon {

class SystemdStatus {
 public:
    SystemdStatus(Journal& journal, const CoreDriver& core, const Membership& membership);

    void update(Armed armed, Instant now);
    /// The node was removed and wakes no more, so this also disables the service watchdog.
    void show_removed();

 private:
    /// Armed, nodes alive, all nodes, and a remark.
    using ShownState = std::tuple<Armed, std::size_t, std::size_t, std::string_view>;

    void send_keep_alive(Instant now);
    void show_state(Armed armed);

    Journal& journal_;
    const CoreDriver& core_;
    const Membership& membership_;
    Duration keep_alive_interval_{};  ///< zero: the service has no watchdog
    Instant keep_alive_sent_{};
    ShownState shown_state_{};
};

}  // namespace inquest::daemon

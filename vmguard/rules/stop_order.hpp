// The order in which guests shut down when hosts do: the reverse of the order of their starts.
#pragma once

#include "heartbeat/wire/local/desired_state.hpp"

#include <chrono>
#include <vector>

namespace inquest::vmguard {

/// A guest that is about to end, on any node.
struct DepartingGuest {
    const wire::DesiredVm* vm = nullptr;
    Duration time{};   ///< that its own end may take
    Duration delay{};  ///< that the guests before it may take; zero: it is its turn
};

/// Returns the guests with their delays.
std::vector<DepartingGuest> in_stop_order(std::vector<DepartingGuest> guests);

/// Bounds a wait for guests by their shutdown times, even if one of them never ends.
class GuestWait {
 public:
    /// `time`: what the guests that are left may take. Zero ends the wait.
    void update(Duration time, Instant now, Instant latest);
    Instant ends() const { return ends_; }

 private:
    Duration time_{};
    Instant ends_{};
};

/// How systemd stops the machine.
struct MachineStop {
    bool is_reboot = false;
    Duration time_limit = std::chrono::minutes(30);  ///< after which it kills what still runs

    /// The rest is for the unguarded guests and the other services.
    Duration guards_share() const { return time_limit / 6 * 5; }
    /// The guests need this much of the share, so a reboot waits no longer for other hosts.
    bool is_hurried() const { return guards_share() <= std::chrono::minutes(10); }
};

}  // namespace inquest::vmguard

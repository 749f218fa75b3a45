#include "heartbeat/daemon/host/wall_time.hpp"

namespace inquest::daemon {

Wall wall_of(Instant instant, const Clocks& clocks) {
    return Wall(clocks.realtime - (clocks.now - instant));
}

std::string wall_time(Instant instant, const Clocks& clocks) {
    return wall_text(wall_of(instant, clocks));
}

std::string lateness_remark(std::int64_t requested, std::int64_t learned) {
    constexpr std::int64_t late_seconds = 5;
    if (requested <= 0 || learned - requested <= late_seconds) return "";
    return " (requested at " + wall_phrase(Wall(std::chrono::seconds(requested))) +
           ", by the requester's clock)";
}

}  // namespace inquest::daemon

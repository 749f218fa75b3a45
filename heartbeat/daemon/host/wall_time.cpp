#include "heartbeat/daemon/host/wall_time.hpp"

namespace inquest::daemon {

Wall wall_of(Instant instant, const Clocks& clocks) {
    return Wall(clocks.realtime - (clocks.now - instant));
}

std::string wall_time(Instant instant, const Clocks& clocks) {
    return wall_text(wall_of(instant, clocks));
}

}  // namespace inquest::daemon

// A transition with the instant that it had by the clock on the wall.
#pragma once

#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/endings/wall.hpp"

#include <string>

namespace inquest::daemon {

struct Happening {
    Transition transition;
    endings::Wall wall{};  ///< as the clock stood then
};

/// One line of `inquest events --json`.
std::string event_message(const Happening& happening);

}  // namespace inquest::daemon

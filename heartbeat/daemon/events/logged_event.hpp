// An event as it is stored and shown: a transition with its wall-clock time.
#pragma once

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <string>
#include <string_view>

namespace inquest::daemon {

struct LoggedEvent {
    Transition transition;
    Wall wall{};  ///< as the clock stood then
    /// Names an event that only the daemon raises. Empty: the transition's kind names it.
    std::string_view name{};
};

/// One line of `inquest events --json`.
std::string event_message(const LoggedEvent& event);

}  // namespace inquest::daemon

// One event as inquestd tells it, to whoever wants to make sense of many.
#pragma once

#include "heartbeat/reboot_reason/wall.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace inquest::incidents {

struct Event {
    reboot_reason::Wall time{};
    std::string observer;  ///< whose event it is
    std::string peer;      ///< whom it is about
    std::string kind;      ///< a word of Transition::Kind
    std::string path;
    std::string from;
    std::string to;
    std::string reason;
    std::string facts;  ///< key=value, for machines
};

/// Nothing where `json` is no event, or has no time.
std::optional<Event> parse_event(std::string_view json);

}  // namespace inquest::incidents

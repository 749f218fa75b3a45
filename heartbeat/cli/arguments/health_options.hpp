// The options of `inquest health`.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstdint>
#include <string>

namespace inquest::cli {

struct HealthOptions {
    enum class Action : std::uint8_t { list, mute, unmute, codes };
    Action action = Action::list;
    std::string code;
    std::string subject;  ///< empty: every subject of the code
    Duration length{};    ///< of a mute, 1 s to 365 days
};

}  // namespace inquest::cli

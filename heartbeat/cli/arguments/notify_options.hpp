// The options of `inquest notify`.
#pragma once

#include "heartbeat/notify/target.hpp"

#include <cstdint>
#include <string>

namespace inquest::cli {

struct NotifyOptions {
    enum class Action : std::uint8_t { list, add, remove, secret, test };
    Action action = Action::list;
    std::string name;
    notify::Target target;
};

}  // namespace inquest::cli

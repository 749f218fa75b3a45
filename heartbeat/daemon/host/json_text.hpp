// A reply as text.
#pragma once

#include "heartbeat/base/time.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>

namespace inquest::daemon {

/// On one line. Bytes that are no UTF-8 are replaced, since names may come from other hosts.
inline std::string dump(const nlohmann::ordered_json& json) {
    return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

inline nlohmann::ordered_json us(std::optional<Duration> length) {
    if (!length) return nullptr;
    return std::chrono::duration_cast<std::chrono::microseconds>(*length).count();
}

inline nlohmann::ordered_json ms(std::optional<Duration> length) {
    if (!length) return nullptr;
    return std::chrono::duration_cast<std::chrono::milliseconds>(*length).count();
}

}  // namespace inquest::daemon

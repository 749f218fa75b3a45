// Each function judges one type of value for the rows, and returns its one spelling.
#pragma once

#include "heartbeat/vm_options/options.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace inquest::vm_options {

inline constexpr std::size_t restarts_max = vm_failures_max - 1;
inline constexpr Duration restart_window_max = std::chrono::hours(24 * 365);

Normalized a_number(const std::string& value);
Normalized a_text(const std::string& value, std::size_t bytes_max);
/// Of a node or a group.
Normalized a_name(const std::string& value);
/// Rounds up to a multiple of `unit`.
Normalized a_duration(const std::string& value, Duration least, Duration most,
                      Duration unit = std::chrono::seconds(1));
Normalized a_restart_limit(const std::string& value);
Normalized an_ip_address(const std::string& value);
Normalized a_health_check(const std::string& value);

/// "3/1h" means three in an hour, and so does "3/1". The error says what is wrong.
tl::expected<RestartLimit, std::string> restart_limit(std::string_view typed);
std::string restart_limit_text(const RestartLimit& limit);

}  // namespace inquest::vm_options

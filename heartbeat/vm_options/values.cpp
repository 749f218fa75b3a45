#include "heartbeat/vm_options/values.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/cluster/health_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace inquest::vm_options {

tl::expected<RestartLimit, std::string> restart_limit(std::string_view typed) {
    const auto wrong = [](const std::string& why) {
        return tl::unexpected(why + "; give a count and a duration, such as 3/1h");
    };
    const std::size_t slash = typed.find('/');
    if (slash == std::string_view::npos) return wrong("there is no / in it");
    const auto most = parse_number<unsigned>(typed.substr(0, slash));
    if (!most || *most > vm_failures_max)
        return wrong("the first part is not a number from 0 to " + std::to_string(restarts_max));
    const std::string_view rest = typed.substr(slash + 1);
    const auto hours = parse_number<unsigned>(rest);
    const auto length = config::parse_duration(std::string(rest));
    const Duration window = hours    ? Duration(std::chrono::hours(std::min(*hours, 1'000'000U)))
                            : length ? *length
                                     : Duration::zero();
    if (window <= Duration::zero() || window > restart_window_max)
        return wrong("the second part is not a duration of at most a year");
    return RestartLimit{static_cast<std::uint8_t>(*most), window};
}

std::string restart_limit_text(const RestartLimit& limit) {
    return fmt::format(
        "{}/{}", limit.most,
        config::duration_text(std::chrono::ceil<std::chrono::milliseconds>(limit.window)));
}

Normalized a_restart_limit(const std::string& value) {
    const auto limit = restart_limit(value);
    if (limit && limit->most <= restarts_max) return restart_limit_text(*limit);
    return tl::unexpected(
        fmt::format(R"(write a count of at most {} and a duration of up to a year, such as "3/1h")",
                    restarts_max));
}

Normalized a_number(const std::string& value) {
    const auto number = parse_number<unsigned>(value);
    if (number && *number <= UINT16_MAX) return std::to_string(*number);
    return tl::unexpected(fmt::format("write a number from 0 to {}", UINT16_MAX));
}

Normalized a_text(const std::string& value, std::size_t bytes_max) {
    if (!value.empty() && value.size() <= bytes_max) return value;
    return tl::unexpected(fmt::format("write 1 to {} bytes", bytes_max));
}

Normalized a_name(const std::string& value) { return a_text(value, name_bytes_max); }

Normalized a_duration(const std::string& value, Duration least, Duration most, Duration unit) {
    if (const auto length = config::parse_duration(value)) {
        const Duration rounded = (*length + unit - Duration(1)) / unit * unit;
        if (rounded >= least && rounded <= most) return config::duration_text(rounded);
    }
    return tl::unexpected(fmt::format(R"(write a duration from {} to {}, such as "90s" or "5m")",
                                      config::duration_text(least), config::duration_text(most)));
}

Normalized an_ip_address(const std::string& value) {
    const auto address = config::parse_address(value);
    if (address && config::is_ip(*address)) return address->text;
    return tl::unexpected<std::string>("give the guest's IP address, such as 192.0.2.80");
}

Normalized a_health_check(const std::string& value) {
    const auto check = parse_health_check(value);
    if (!check) return tl::unexpected(check.error());
    if (check->kind == HealthCheck::Kind::tcp && !check->target.empty()) {
        if (Normalized address = an_ip_address(check->target); !address) return address;
    }
    return a_text(value, vm_option_value_bytes_max);
}

}  // namespace inquest::vm_options

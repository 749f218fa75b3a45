#include "heartbeat/cli/text/moment.hpp"

#include "heartbeat/config/duration.hpp"

namespace inquest::cli {
namespace {

/// Also in days, which no configuration needs, and with the minus that people put before the past.
std::optional<Duration> length_of(std::string_view written) {
    if (written.starts_with('-')) written.remove_prefix(1);
    const bool in_days = written.ends_with('d');
    if (in_days) written.remove_suffix(1);
    const auto length = config::parse_duration(std::string(written) + (in_days ? "h" : ""));
    if (!length) return std::nullopt;
    return in_days ? *length * 24 : *length;  // duration_max leaves room for that
}

}  // namespace

std::optional<Duration> elapsed(std::string_view earlier, std::string_view later) {
    const auto begin = parse_wall(earlier);
    const auto end = parse_wall(later);
    if (!begin || !end || *end < *begin) return std::nullopt;
    return *end - *begin;
}

tl::expected<Duration, std::string> parse_since(std::string_view written, Wall now) {
    if (const auto moment = parse_wall(written)) {
        if (*moment > now) return tl::unexpected(std::string("is in the future"));
        return now - *moment;
    }
    if (const auto length = length_of(written)) return *length;
    return tl::unexpected(std::string("is neither a duration nor a timestamp"));
}

}  // namespace inquest::cli

// Parses the value of --max-restarts.
#include "heartbeat/cli/arguments/vm_command_line.hpp"
#include "heartbeat/config/duration.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

namespace inquest::cli {
namespace {

constexpr Duration window_max = std::chrono::hours(24 * 365);

std::optional<unsigned> whole_number(std::string_view text) {
    unsigned number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const bool whole = !text.empty() && error == std::errc() && end == text.data() + text.size();
    return whole ? std::optional(number) : std::nullopt;
}

}  // namespace

tl::expected<RestartLimit, std::string> restart_limit(std::string_view typed) {
    const auto wrong = [](const std::string& why) {
        return tl::unexpected(why + "; give a count and a duration, such as 3/1h");
    };
    const std::size_t slash = typed.find('/');
    if (slash == std::string_view::npos) return wrong("there is no / in it");
    const auto most = whole_number(typed.substr(0, slash));
    if (!most || *most > vm_failures_max)
        return wrong("the first part is not a number from 0 to " + std::to_string(vm_failures_max));
    const std::string_view rest = typed.substr(slash + 1);
    const auto hours = whole_number(rest);
    const auto length = config::parse_duration(std::string(rest));
    const Duration window = hours    ? Duration(std::chrono::hours(std::min(*hours, 1'000'000U)))
                            : length ? *length
                                     : Duration::zero();
    if (window <= Duration::zero() || window > window_max)
        return wrong("the second part is not a duration of at most a year");
    return RestartLimit{static_cast<std::uint8_t>(*most), window};
}

}  // namespace inquest::cli

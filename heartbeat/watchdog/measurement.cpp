#include "heartbeat/watchdog/measurement.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/watchdog/drivers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>

namespace inquest::watchdog {
namespace {

using namespace std::chrono_literals;

std::optional<Duration> milliseconds_in(const std::string& text) {
    const auto count = parse_number<std::uint32_t>(text);
    if (!count) return std::nullopt;
    return std::chrono::milliseconds(*count);
}

}  // namespace

std::string settings_of(const wire::OpenWatchdog& order) {
    return fmt::format("{} {} {} {}", order.path, order.timeout / 1ms, order.reset_time / 1ms,
                       order.behind / 1ms);
}

std::string to_text(const Measurement& measurement) {
    return fmt::format(
        "boot={}\nsettings={}\nidentity={}\n"
        "timeout_ms={}\npromised_ms={}\ntook_ms={}\nsurvived={}\n",
        measurement.boot_id, measurement.settings, measurement.identity, measurement.timeout / 1ms,
        measurement.promised / 1ms, measurement.took / 1ms, measurement.survived);
}

std::optional<Measurement> parse_measurement(const std::string& text) {
    std::map<std::string, std::string> fields;
    std::istringstream lines(text);
    for (std::string name; std::getline(lines, name, '=');) std::getline(lines, fields[name]);
    const auto timeout = milliseconds_in(fields["timeout_ms"]);
    const auto promised = milliseconds_in(fields["promised_ms"]);
    const auto took = milliseconds_in(fields["took_ms"]);
    const std::string& survived = fields["survived"];
    if (!timeout || !promised || !took || (survived != "true" && survived != "false"))
        return std::nullopt;
    return Measurement{.boot_id = fields["boot"],
                       .settings = fields["settings"],
                       .identity = fields["identity"],
                       .timeout = *timeout,
                       .promised = *promised,
                       .took = *took,
                       .survived = survived == "true"};
}

Measurement with_present_promise(Measurement test, const wire::OpenWatchdog& order,
                                 const std::string& mux_driver) {
    const wire::WatchdogIsOpen open{
        .kind = order.door == WatchdogDoor::mux ? WatchdogKind::shared : WatchdogKind::hardware,
        .timeout = test.timeout,
        .identity = test.identity,
        .reset_time = order.reset_time,
        .behind = order.behind};
    test.promised = std::max(test.promised, promised_reset(open, mux_driver));
    return test;
}

}  // namespace inquest::watchdog

#include "heartbeat/watchdog/drivers.hpp"

#include "heartbeat/core/settings/watchdog_timing.hpp"

#include <algorithm>
#include <linux/watchdog.h>

namespace inquest::watchdog {
namespace {

/// The drivers that fire at their timeout, by the source of Linux 6.12. Not among them: iTCO_wdt,
/// which allows for the timer's second round only on the first chips; wdat_wdt, whose table often
/// describes that same timer; and sbsa_gwdt, which has two rounds with action=1.
constexpr std::string_view punctual_drivers[] = {
    softdog_identity,               // one timer of the kernel
    ipmi_identity,                  // one countdown; a pretimeout lies within it
    "HPE iLO2+ HW Watchdog Timer",  // the same
    "SP5100 TCO timer",             // one counter, set to count seconds
    "i6300ESB timer",               // two stages, and each gets half of the timeout
};

/// How often the timeout may pass before the device fires.
int rounds_of(std::string_view identity) {
    return std::ranges::count(punctual_drivers, identity) > 0 ? 1 : 2;
}

}  // namespace

std::string why_unfit(std::string_view identity, std::uint32_t options,
                      std::string_view ipmi_action) {
    // This driver reports no options at all, but it keeps counting when its holder dies.
    if (identity == ipmi_identity) {
        if (ipmi_action == "reset" || ipmi_action == "power_cycle" || ipmi_action == "power_off")
            return "";
        return "the action of ipmi_watchdog is " +
               std::string(ipmi_action.empty() ? "unknown" : ipmi_action) +
               ": load the module with action=reset";
    }
    if ((options & WDIOF_ALARMONLY) != 0)
        return "it only raises an alarm and cannot reset the machine: name another device";
    if ((options & WDIOF_MAGICCLOSE) == 0)
        return "it stops when its holder dies (no magic close): name another device";
    return "";
}

Duration promised_reset(const wire::WatchdogIsOpen& open, std::string_view mux_driver) {
    const int rounds =
        open.kind == WatchdogKind::shared ? rounds_of(mux_driver) : rounds_of(open.identity);
    return reset_within(rounds * open.timeout, open.reset_time, open.behind);
}

Duration feed_interval_of(const wire::WatchdogIsOpen& open) {
    return open.kind == WatchdogKind::shared ? open.timeout / 4 : feed_interval(open.timeout);
}

Duration timeout_max(std::string_view identity, Duration reset_time) {
    return device_timeout(reset_within_max, reset_time) / rounds_of(identity);
}

}  // namespace inquest::watchdog

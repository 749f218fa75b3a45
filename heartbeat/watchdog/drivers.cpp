#include "heartbeat/watchdog/drivers.hpp"

#include "heartbeat/core/settings/watchdog_timing.hpp"

#include <linux/watchdog.h>

namespace inquest::watchdog {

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

Duration promised_reset(const wire::WatchdogIsOpen& open) {
    // On many boards Intel's TCO timer resets the machine only when it runs out a second time.
    const int rounds = open.identity == "iTCO_wdt" ? 2 : 1;
    return reset_within(rounds * open.timeout, open.reset_time, open.behind);
}

}  // namespace inquest::watchdog

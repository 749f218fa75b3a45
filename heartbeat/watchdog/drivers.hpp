// The ways in which watchdog drivers differ, by the identity that they report. Pure.
#pragma once

#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/wire/local/watchdog_line.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::watchdog {

/// ipmi_watchdog starts its timer at the first feed, and each feed waits for the BMC.
inline constexpr std::string_view ipmi_identity = "IPMI";
/// A timer of the kernel that it is to reset.
inline constexpr std::string_view softdog_identity = "Software Watchdog";

/// Returns the reason and the remedy, or an empty text for a fit driver. `options`: its WDIOF_
/// flags. `ipmi_action`: the parameter `action` of the module ipmi_watchdog.
std::string why_unfit(std::string_view identity, std::uint32_t options,
                      std::string_view ipmi_action);

/// The time from the last feed that a lease allowed to the reset, as other nodes count it. The
/// timeout counts twice unless the driver is known to fire at it. For watchdog-mux, `mux_driver`
/// decides (board.hpp).
Duration promised_reset(const wire::WatchdogIsOpen& open, std::string_view mux_driver);

/// How often to feed it. watchdog-mux feeds its device only after a second in which no client has
/// written, so it must not be fed every second.
Duration feed_interval_of(const wire::WatchdogIsOpen& open);

/// The longest timeout of this driver whose promise the ledger accepts.
Duration timeout_max(std::string_view identity, Duration reset_time);

}  // namespace inquest::watchdog

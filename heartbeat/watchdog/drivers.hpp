// The ways in which watchdog drivers differ, by the identity that they report. Pure.
#pragma once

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

/// The time from the last feed that a lease allowed to the reset, as other nodes count it.
Duration promised_reset(const wire::WatchdogIsOpen& open);

}  // namespace inquest::watchdog

// The record of `inquest watchdog test`. The command rewrites it until the machine stops, so the
// next boot reads how long the watchdog took. Pure.
#pragma once

#include "heartbeat/wire/local/watchdog_line.hpp"

#include <optional>
#include <string>

namespace inquest::watchdog {

/// Its name in the state folder.
inline constexpr const char* measurement_file = "watchdog.test";

struct Measurement {
    std::string boot_id;
    std::string settings;   ///< see settings_of()
    std::string identity;   ///< of the driver
    Duration timeout{};     ///< read back from the device
    Duration promised{};    ///< see promised_reset()
    Duration took{};        ///< from the last feed to the end of the machine, or of the test
    bool survived = false;  ///< the test gave up waiting

    /// The longest that `took` may be: one late feed makes the watchdog run twice.
    Duration allowed() const { return promised / 2; }

    friend bool operator==(const Measurement&, const Measurement&) = default;
};

/// A measurement holds for as long as this text stays the same.
std::string settings_of(const wire::OpenWatchdog& order);

std::string to_text(const Measurement& measurement);
std::optional<Measurement> parse_measurement(const std::string& text);

/// The record with the promise that this release makes, if an earlier one has recorded less.
Measurement with_present_promise(Measurement test, const wire::OpenWatchdog& order,
                                 const std::string& mux_driver);

}  // namespace inquest::watchdog

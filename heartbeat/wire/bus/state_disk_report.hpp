// What a member reports of the disk under its state directory: each second while the disk takes no
// writes, and once when it works again.
//
//   a body of the bus, of the kind `sight`: 3, the state, the error. Releases up to 0.3 ignore it.
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace inquest::wire {

enum class StateDisk : std::uint8_t { ok, full, failing, hanging };

constexpr std::string_view word(StateDisk state) {
    switch (state) {
        case StateDisk::ok: return "ok";
        case StateDisk::full: return "full";
        case StateDisk::failing: return "failing";
        case StateDisk::hanging: return "hanging";
    }
    return "?";
}

struct StateDiskReport {
    StateDisk state = StateDisk::ok;
    std::string error{};  ///< of `failing`; cut to 200 bytes

    friend bool operator==(const StateDiskReport&, const StateDiskReport&) = default;
};

Bytes encode(const StateDiskReport& report);
/// Returns nothing for any other bytes.
std::optional<StateDiskReport> decode_state_disk_report(std::span<const std::byte> bytes);

}  // namespace inquest::wire

// What a member tells the others of a fence device: could it switch that node off, asked from
// there? It is for people alone: nobody is condemned, and no device chosen, by it.
//
//   a body of the bus: version 1, then the fields of FenceDeviceReport as packing.hpp writes them
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace inquest::wire {

inline constexpr std::uint8_t fence_device_report_version = 1;

struct FenceDeviceReport {
    std::string device;  ///< at most fence_name_bytes_max
    MemberId target;     ///< that it would switch off
    bool ready = false;
    Duration age{};   ///< since it was seen, >= 0
    Duration held{};  ///< for so long it has been so, >= age
    std::string why;  ///< what was seen; at most fence_why_bytes_max

    friend bool operator==(const FenceDeviceReport&, const FenceDeviceReport&) = default;
};

Bytes encode(const FenceDeviceReport& sight);
/// Nothing: those bytes are none.
std::optional<FenceDeviceReport> decode_fence_device_report(std::span<const std::byte> bytes);

}  // namespace inquest::wire

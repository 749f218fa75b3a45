// A member's report on whether it could power off a node through a fence device. The report is only
// displayed: it never condemns a node or selects a device.
//
//   a body of the bus: version 1, then the fields of FenceDeviceReport as packing.hpp writes them
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/bus/power_reply.hpp"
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
    Duration held{};  ///< how long it has had this state, >= age
    std::string why;  ///< what was seen; at most fence_why_bytes_max
    PowerReply power = PowerReply::none;

    friend bool operator==(const FenceDeviceReport&, const FenceDeviceReport&) = default;
};

Bytes encode(const FenceDeviceReport& report);
/// Returns nothing for any other bytes.
std::optional<FenceDeviceReport> decode_fence_device_report(std::span<const std::byte> bytes);

}  // namespace inquest::wire

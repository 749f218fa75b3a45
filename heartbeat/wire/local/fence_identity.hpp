// A BMC's identity: its answer to IPMI's Get System GUID, in-band or over the network. Pure.
//
// Vendors differ in the order of a GUID's bytes, so they are compared as the BMC sends them, and
// never with a UUID of SMBIOS or Redfish.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>

namespace inquest::wire {

inline constexpr Duration identify_timeout = std::chrono::seconds(20);

/// The digest of 16 bytes as `ipmitool raw` prints them. It is committed, so it must never change.
/// 0 for any other text, and for all zeros or all ones.
std::uint64_t guid_digest(std::string_view bytes);

}  // namespace inquest::wire

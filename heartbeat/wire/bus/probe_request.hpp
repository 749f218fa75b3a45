// A request to another member about its probes of fence devices. Older releases ignore it.
//
//   a body of the bus: the tag 16, then the request as one byte
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace inquest::wire {

enum class ProbeRequest : std::uint8_t {
    retry_failed,    ///< an administrator may have repaired a device
    resend_results,  ///< the sender has just started
};

Bytes encode_probe_request(ProbeRequest request);
/// Returns nothing for any other bytes.
std::optional<ProbeRequest> decode_probe_request(std::span<const std::byte> bytes);

}  // namespace inquest::wire

// The release that a member runs. It is only shown; levels decide what is written (level.hpp).
//
//   a body of the bus, of the kind `sight`: 2, then the version as a text. Release 0.1 ignores it.
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"

#include <optional>
#include <span>
#include <string>

namespace inquest::wire {

Bytes encode_release(const std::string& version);
/// Returns nothing for any other bytes.
std::optional<std::string> decode_release(std::span<const std::byte> bytes);

}  // namespace inquest::wire

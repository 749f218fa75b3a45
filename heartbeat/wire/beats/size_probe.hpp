// The probe that tests whether a path carries full-size frames (core/detector/full_size.hpp).
//
//   offset  bytes  all integers little-endian
//        0      3  magic "INS"
//        3      1  version, 1
//        4      4  cluster tag
//        8      1  key id
//        9      1  path
//       10      2  sender
//       12      4  incarnation
//       16      4  session
//       20      8  number of the pair
//       28      2  the sender's MTU
//       30      2  size of the pair's long probe
//       32      1  1 in the long probe, else 0
//       33      1  count of rows
//       34  5 each  peer (2), state (1), 1 if in doubt (1), loss in percent (1)
//        .     16  keyed BLAKE2b-128 of all before
//        .      .  padding
//
// The MAC leaves out the padding, so a receiver reads only the start of a long probe.
#pragma once

#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace inquest::wire {

/// Pads a long probe so that it has `probe.bytes` together with the headers that count against the
/// MTU. Pre: the keyring has a key, and there are fewer than members_max rows.
std::vector<std::byte> encode_size_probe(const SizeProbe& probe, std::size_t header_bytes,
                                         const Keyring& keyring);

/// Checks only the magic.
bool looks_like_size_probe(std::span<const std::byte> bytes);

/// Returns nothing unless the bytes begin with an authentic probe of this cluster.
std::optional<SizeProbe> decode_size_probe(std::span<const std::byte> bytes,
                                           const Keyring& keyring);

}  // namespace inquest::wire

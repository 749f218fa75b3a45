// The pulse of a member: 64 bytes in its memory that its deciding thread writes at each turn, and
// that the others read over RDMA without asking its software.
//
// Whoever reads it learns whether that thread still turns. A read may come in the middle of a
// write, or of memory that is long somebody else's: the MAC shows both.
//
//   offset  bytes  all integers little-endian
//        0      4  magic "INQP"
//        4      1  version, 1
//        5      1  key id
//        6      2  whose it is, not 0
//        8      4  cluster tag
//       12      4  incarnation, not 0
//       16      4  session, not 0
//       20      4  boot tag
//       24      8  turns of the deciding thread in this session
//       32      8  when that was, on its own clock (nanoseconds of CLOCK_BOOTTIME)
//       40      4  for how long its disk has owed it an answer (ms)
//       44      4  for how long its VM guard has (ms)
//       48     16  keyed BLAKE2b-128 of all before
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/pulse_watch.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace inquest::wire {

inline constexpr std::size_t pulse_bytes = 64;

struct Pulse {
    MemberId member;
    Incarnation incarnation;
    Session session;
    std::uint32_t boot_tag = 0;
    std::uint64_t turns = 0;
    Instant at{};
    PulseWaits waits{};  ///< in whole milliseconds

    friend bool operator==(const Pulse&, const Pulse&) = default;
};

/// Signed with the key that signs. Pre: the keyring has one, and member, incarnation and session
/// are not 0.
void encode(const Pulse& pulse, const Keyring& keyring, std::span<std::byte, pulse_bytes> to);

/// Nothing where it is no authentic pulse of this cluster, or was read while it was written.
std::optional<Pulse> decode_pulse(std::span<const std::byte, pulse_bytes> bytes,
                                  const Keyring& keyring);

}  // namespace inquest::wire

// A member's pulse: 64 bytes of memory that its event loop writes in each iteration. The other
// members read them over RDMA, which involves none of its software.
//
// The pulse shows whether the event loop still runs. A read may overlap a write, or hit memory that
// has since been reused; the MAC detects both.
//
//   offset  bytes  all integers little-endian
//        0      4  magic "INQP"
//        4      1  version, 1
//        5      1  key id
//        6      2  member, not 0
//        8      4  cluster tag
//       12      4  incarnation, not 0
//       16      4  session, not 0
//       20      4  boot tag
//       24      8  iterations of the event loop in this session
//       32      8  when that was, on its own clock (nanoseconds of CLOCK_BOOTTIME)
//       40      4  how long it has waited for its disk (ms)
//       44      4  how long it has waited for its VM guard (ms)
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
    std::uint64_t iterations = 0;
    Instant at{};
    PulseWaits waits{};  ///< in whole milliseconds

    friend bool operator==(const Pulse&, const Pulse&) = default;
};

/// Signed with the key that signs. Pre: the keyring has one, and member, incarnation and session
/// are not 0.
void encode(const Pulse& pulse, const Keyring& keyring, std::span<std::byte, pulse_bytes> to);

/// Returns nothing unless it is an authentic pulse of this cluster that was read in one piece.
std::optional<Pulse> decode_pulse(std::span<const std::byte, pulse_bytes> bytes,
                                  const Keyring& keyring);

}  // namespace inquest::wire

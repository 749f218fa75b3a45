// Beat v2 and v3: encodes and authenticates a heartbeat.
//
// Everything in front of the MAC is signed, and nothing behind the cluster tag, key id and counts
// is looked at before the MAC holds. All integers are little-endian. All rows of a beat have the
// same length, so the counts in the header alone say how long the datagram is.
//
//   offset  bytes  header
//        0      3  magic "INQ"
//        3      1  version, 2
//        4      4  cluster tag
//        8      1  key id
//        9      1  bit 0 goodbye, bit 1 stalled, bit 2 restarting, bit 3 stranded (from level 4)
//       10      1  bits 0-3 path, bits 4-7 number of paths - 1
//       11      1  rows, 0..31
//       12      2  sender, not 0
//       14      2  via: the member that relays it, 0: it came straight
//       16      4  boot tag
//       20      4  config hash
//       24      4  incarnation, not 0
//       28      4  session, not 0
//       32      8  sequence
//       40     10  voter set: ids of 2 bytes, ascending, the sender among them; the rest 0
//
//   offset  bytes  row, one a peer, in any order
//        0      2  peer, not 0, not the sender, in no other row
//        2      4  incarnation of the peer, 0: never heard
//        6      2  age in ms, 0xffff: unknown
//        8      1  bit 0 relayed, bit 1 left, bit 2 has echo, bit 3 has grant
//        9      2  echo: low 16 bits of the sequence heard
//       11      4  echo: held back for so many ns
//       15      4  grant: session heard, not 0
//       19      8  grant: sequence heard
//       27  paths  cells, one a path: bits 0-2 state, bits 3-7 reason
//
//   16 bytes at the end: keyed BLAKE2b-128 of all before them
//
// Unused bits are 0, and so are the bytes of an absent echo or grant. A sender without an
// voter set grants nothing, and no sender grants to a peer that it has never heard. A supervisor
// (restarting) sends no goodbye and no grant. A beat thus has exactly one encoding, and decode()
// accepts no other.
//
// Four nodes on three paths: 156 bytes of the 160 that a beat may have, 32 nodes on four paths:
// 1,027 of 1,200; the largest there is, 32 nodes on 16 paths, fits an Ethernet frame.
//
// A beat of 32 to 63 rows has version 3, and no other has. Its rows end behind their flags with
// the cells, two in a byte, the first in bits 0-3: a state's number, or 4 + the reason of a blind
// one. Behind the rows stand 9 answers, each bytes 9 to 26 of a row of v2. They belong to the rows
// that have an echo or a grant, in their order; the rest is 0.
#pragma once

#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/wire/beats/refusal.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <cstdint>
#include <span>

namespace inquest::wire {

inline constexpr std::uint8_t beat_version = 2;
inline constexpr std::uint8_t wide_beat_version = 3;
inline constexpr std::size_t beat_header_bytes = 50;
inline constexpr std::size_t beat_row_bytes = 27;     ///< without its cells
inline constexpr std::size_t beat_answer_bytes = 18;  ///< echo and grant

/// Length of one of so many rows.
constexpr std::size_t row_bytes(std::size_t rows, std::size_t paths) {
    return rows <= whole_rows_max ? beat_row_bytes + paths
                                  : beat_row_bytes - beat_answer_bytes + (paths + 1) / 2;
}

/// Length of a beat with so many rows of so many cells.
constexpr std::size_t beat_bytes(std::size_t rows, std::size_t paths) {
    const std::size_t answers = rows <= whole_rows_max ? 0 : answers_max * beat_answer_bytes;
    return beat_header_bytes + rows * row_bytes(rows, paths) + answers + mac_bytes;
}

/// Room for every beat there can be.
inline constexpr std::size_t beat_bytes_max = beat_bytes(whole_rows_max, paths_max);
static_assert(beat_bytes(members_max - 1, paths_max) <= beat_bytes_max);

/// What an Ethernet frame of 1,500 bytes leaves behind the heads of IPv6 and UDP.
inline constexpr std::size_t datagram_bytes_max = 1500 - 40 - 8;
static_assert(beat_bytes(3, 3) <= 160);
static_assert(beat_bytes(31, 4) <= 1200);
static_assert(beat_bytes_max <= datagram_bytes_max, "no beat is fragmented");

/// The key that signed a beat.
struct Signature {
    enum class Key : std::uint8_t { signing, retired };
    KeyId id;
    Key key = Key::signing;  ///< the one this node signs with, or another that it still accepts

    friend constexpr bool operator==(const Signature&, const Signature&) = default;
};

/// True if the beat can be encoded. The core produces no other.
bool sound(const Beat& beat);

/// Writes the beat, signed with the keyring's signing key, to the front of `to`; says how many
/// bytes. Pre: sound(beat), a key in the keyring, and room: beat_bytes_max always is enough.
std::size_t encode(const Beat& beat, const Keyring& keyring, std::span<std::byte> to);

/// Decodes any datagram into `beat`, without allocating or throwing. After a refusal `beat` is
/// unspecified. Reuse one Beat: its rows keep their storage.
tl::expected<Signature, Refusal> decode(std::span<const std::byte> datagram, const Keyring& keyring,
                                        Beat& beat);

}  // namespace inquest::wire

// A poison pill on the shared disk, as in SBD. It tells a member that it is condemned when no
// network carries the ledger to it any more.
//
// Any member may write it, and all write the same: the ledger's decision. It is signed because
// other hosts may reach the disk. It names the incarnation and the condemnation, so a replayed pill
// is still true.
//
//   offset  bytes  all integers little-endian; a block of zeros is no pill
//        0      4  magic "INQW"
//        4      1  version, 1
//        5      1  kind: 1 condemned
//        6      1  key id
//        7      1  0
//        8      4  cluster tag
//       12      2  sender, not 0
//       14      2  the condemned member, not 0, not the sender
//       16      4  its incarnation, not 0
//       20      4  0
//       24      8  index of the condemnation, not 0
//       32     16  keyed BLAKE2b-128 of all before
//       48         0
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/wire/beats/disk_slot.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace inquest::wire {

/// The rest of the block is 0.
inline constexpr std::size_t poison_pill_bytes = 48;

struct PoisonPill {
    MemberId sender;
    MemberId condemned;
    Incarnation incarnation;
    std::uint64_t index = 0;

    friend bool operator==(const PoisonPill&, const PoisonPill&) = default;
};

/// Signs with the signing key. Returns false and writes nothing if the pill is invalid.
bool encode(const PoisonPill& pill, const Keyring& keyring, DiskBlockBytes to);

/// Returns nothing unless the block is an authentic, well-formed pill of this cluster.
std::optional<PoisonPill> decode_poison_pill(DiskBlock block, const Keyring& keyring);

}  // namespace inquest::wire

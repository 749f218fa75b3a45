// A member's reply to the beats of a node that was removed while it was away, so that the status of
// that node can show the removal. It grants and requests nothing. Member ids are never reused, so a
// replayed notice is still true.
//
//   offset  bytes  all integers little-endian
//        0      3  magic "INR"
//        3      1  version, 1
//        4      4  cluster tag
//        8      1  key id: the one under which the beat came, since the other end knows no newer
//        9      1  0
//       10      2  sender, not 0
//       12      2  the member that was removed, not 0, not the sender
//       14      2  0
//       16      8  index of the entry that removed it, not 0
//       24     16  keyed BLAKE2b-128 of all before
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace inquest::wire {

inline constexpr std::uint8_t removal_notice_version = 1;
inline constexpr std::size_t removal_notice_bytes = 40;

struct RemovalNotice {
    MemberId sender;
    MemberId removed;
    std::uint64_t index = 0;

    friend bool operator==(const RemovalNotice&, const RemovalNotice&) = default;
};

using RemovalNoticeBytes = std::array<std::byte, removal_notice_bytes>;

/// Returns nothing if the keyring no longer has that key.
std::optional<RemovalNoticeBytes> encode(const RemovalNotice& notice, const Keyring& keyring,
                                         KeyId key);

/// Returns nothing unless it is an authentic, well-formed notice of this cluster.
std::optional<RemovalNotice> decode_removal_notice(std::span<const std::byte> datagram,
                                                   const Keyring& keyring);

}  // namespace inquest::wire

// Why decode() refuses a datagram. Metrics and `inquest doctor` count by these words.
//
// The core refuses what takes state to detect: a replayed sequence, an unknown sender, an old
// incarnation.
#pragma once

#include "heartbeat/base/words.hpp"

#include <cstdint>
#include <string_view>

namespace inquest::wire {

/// In the order in which a datagram is examined: the first that applies is the answer.
enum class Refusal : std::uint8_t {
    magic,          ///< no beat at all
    truncated,      ///< begins as a beat, and its end is missing
    version,        ///< a version of the format that this node does not read
    other_cluster,  ///< a beat of a cluster with another name
    key,            ///< a key id that is not in this node's keyring
    mac,            ///< not signed with that key, or changed since
    malformed,      ///< too long, or signed but not what encode() writes
};

constexpr std::string_view word(Refusal refusal) {
    switch (refusal) {
        case Refusal::magic: return "magic";
        case Refusal::truncated: return "truncated";
        case Refusal::version: return "version";
        case Refusal::other_cluster: return "other-cluster";
        case Refusal::key: return "key";
        case Refusal::mac: return "mac";
        case Refusal::malformed: return "malformed";
    }
    return "?";
}
inline constexpr std::size_t refusals = word_count<Refusal>();

}  // namespace inquest::wire

// What the daemon hands to its supervisor, so that the supervisor can send beats while the daemon
// restarts: their content, the key, and the addresses.
//
// It travels over a socket that only the two processes share. It contains a key, so the caller must
// wipe() both the message and its bytes.
#pragma once

#include "heartbeat/core/node/supervisor_beats.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace inquest::wire {

struct BeatHandoverMessage {
    /// One path of the daemon's, and the other ends of it.
    struct Way {
        PathId path;
        std::string interface;           ///< that the path is bound to
        std::string address;             ///< of this node
        std::uint16_t port = 0;          ///< of the peers
        std::vector<std::string> peers;  ///< their addresses

        friend bool operator==(const Way&, const Way&) = default;
    };
    BeatHandover beat_state;
    ClusterTag cluster;
    KeyId key_id;
    std::array<std::byte, key_bytes> key{};
    std::vector<Way> ways;

    friend bool operator==(const BeatHandoverMessage&, const BeatHandoverMessage&) = default;
};

/// The longest message: every path, every peer, the longest texts.
inline constexpr std::size_t beat_handover_bytes_max = 256 + paths_max * (256 + members_max * 64);

/// A whole message, from a daemon that a signal is about to kill. Its exit may take a while.
inline constexpr std::byte exit_notice{0xff};

/// An empty optional tells the supervisor to send no beats.
Bytes encode(const std::optional<BeatHandoverMessage>& handover);

/// The outer optional is empty for invalid bytes; the inner one is what encode() was given.
std::optional<std::optional<BeatHandoverMessage>> decode_beat_handover(
    std::span<const std::byte> bytes);

/// Overwrites bytes that held a key.
void wipe(Bytes& bytes);
void wipe(BeatHandoverMessage& handover);

}  // namespace inquest::wire

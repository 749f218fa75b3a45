// Splits the messages of guard_line.hpp into packets, and joins them again. The caller keeps one
// outbox and one inbox for each connection, and calls flush() when the socket is writable.
//
// A message is one packet. A long one travels in parts, because the kernel allocates each packet at
// once and refuses one that exceeds the send buffer:
//
//   0xcf, the length of the message (4 bytes), the offset of this part (4), the part
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>

namespace inquest::wire {

/// The longest message in guard_opening_version, which has no parts.
inline constexpr std::size_t guard_packet_bytes_max = std::size_t{768} * 1024;
inline constexpr std::size_t guard_part_bytes_max = std::size_t{64} * 1024;

class GuardOutbox {
 public:
    /// False: the socket has not taken the packet.
    using Send = std::function<bool(std::span<const std::byte>)>;

    /// Messages keep their order. A short one is lost if the socket is full, unless it waits behind
    /// a long one. Any message is lost while too many wait.
    void add(Bytes message, const Send& send);
    /// For when the socket has room again.
    void flush(const Send& send);
    bool is_empty() const { return packets_.empty(); }

 private:
    std::deque<Bytes> packets_;
    std::size_t bytes_ = 0;
};

class GuardInbox {
 public:
    /// The message that this packet completes, valid until the next call; nothing while parts are
    /// missing. A part that does not fit gives an empty message, which no decoder accepts.
    std::optional<std::span<const std::byte>> take(std::span<const std::byte> packet);

 private:
    Bytes message_;
    std::size_t length_ = 0;
};

}  // namespace inquest::wire

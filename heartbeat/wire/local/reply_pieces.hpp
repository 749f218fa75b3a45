// A long reply on the control socket, as several messages.
//
// The kernel limits the length of a message, and needs contiguous memory for a long one. Each piece
// but the last begins with `+`, the last one with `.`; no whole reply begins with either.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace inquest::wire {

/// A longer reply travels in pieces.
inline constexpr std::size_t whole_reply_bytes_max = std::size_t{2} * 1024 * 1024;
/// inquestd sends no longer reply.
inline constexpr std::size_t reply_bytes_max = std::size_t{48} * 1024 * 1024;

/// The messages that carry the reply.
std::vector<std::string> pieces_of(std::string reply);

/// Adds a message to `reply`, which is empty before the first one. True: the reply is whole.
bool add_piece(std::string& reply, std::string message);

}  // namespace inquest::wire

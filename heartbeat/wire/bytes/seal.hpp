// A checksum that detects damage, such as a truncated token or a flipped bit in a backup. It has no
// key, so it does not protect against forgery.
#pragma once

#include <array>
#include <cstddef>
#include <span>

namespace inquest::wire {

/// BLAKE2b-128 (RFC 7693), without a key.
using Seal = std::array<std::byte, 16>;

Seal seal_of(std::span<const std::byte> bytes);

inline const unsigned char* raw(const std::byte* bytes) {
    return reinterpret_cast<const unsigned char*>(bytes);
}

inline unsigned char* raw(std::byte* bytes) { return reinterpret_cast<unsigned char*>(bytes); }

}  // namespace inquest::wire

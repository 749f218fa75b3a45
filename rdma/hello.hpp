// What the ends of a conversation tell each other while it is made (the private data of the
// connection manager, which may be longer than what was put in).
//
// Who asks says who it is; who shows its memory says where that is. It proves nothing: beats and
// pulses are authentic by themselves, and there is nothing to read but a pulse.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/wire/bytes/digest.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace inquest::rdma {

struct Hello {
    wire::ClusterTag cluster;
    MemberId from;
    std::uint32_t pair = 0;  ///< queue pair of its datagrams: with another one it has begun anew

    friend bool operator==(const Hello&, const Hello&) = default;
};
inline constexpr std::size_t hello_bytes = 16;

struct Whereabouts {
    std::uint64_t address = 0;
    std::uint32_t key = 0;
    std::uint32_t bytes = 0;

    friend bool operator==(const Whereabouts&, const Whereabouts&) = default;
};
inline constexpr std::size_t whereabouts_bytes = 20;

std::array<std::byte, hello_bytes> encode(const Hello& hello);
std::optional<Hello> decode_hello(std::span<const std::byte> said);

std::array<std::byte, whereabouts_bytes> encode(const Whereabouts& whereabouts);
std::optional<Whereabouts> decode_whereabouts(std::span<const std::byte> said);

}  // namespace inquest::rdma

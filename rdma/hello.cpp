#include "rdma/hello.hpp"

#include "heartbeat/wire/bytes/little_endian.hpp"

#include <cstring>
#include <string_view>

namespace inquest::rdma {
namespace {

constexpr std::string_view hello_magic = "INQH";
constexpr std::string_view whereabouts_magic = "INQM";
constexpr std::size_t after_magic = 4;

bool begins_with(std::span<const std::byte> said, std::string_view magic, std::size_t size) {
    return said.size() >= size && std::memcmp(said.data(), magic.data(), magic.size()) == 0;
}

}  // namespace

std::array<std::byte, hello_bytes> encode(const Hello& hello) {
    std::array<std::byte, hello_bytes> bytes{};
    std::memcpy(bytes.data(), hello_magic.data(), hello_magic.size());
    wire::store_little_endian(bytes.data() + after_magic, hello.cluster.value);
    wire::store_little_endian(bytes.data() + after_magic + 4, hello.from.value);
    wire::store_little_endian(bytes.data() + after_magic + 8, hello.pair);
    return bytes;
}

std::optional<Hello> decode_hello(std::span<const std::byte> said) {
    if (!begins_with(said, hello_magic, hello_bytes)) return std::nullopt;
    const Hello hello{wire::ClusterTag(wire::load_u32(said.data() + after_magic)),
                      MemberId(wire::load_u16(said.data() + after_magic + 4)),
                      wire::load_u32(said.data() + after_magic + 8)};
    return hello.from == no_member_id ? std::nullopt : std::optional(hello);
}

std::array<std::byte, whereabouts_bytes> encode(const Whereabouts& whereabouts) {
    std::array<std::byte, whereabouts_bytes> bytes{};
    std::memcpy(bytes.data(), whereabouts_magic.data(), whereabouts_magic.size());
    wire::store_little_endian(bytes.data() + after_magic, whereabouts.address);
    wire::store_little_endian(bytes.data() + after_magic + 8, whereabouts.key);
    wire::store_little_endian(bytes.data() + after_magic + 12, whereabouts.bytes);
    return bytes;
}

std::optional<Whereabouts> decode_whereabouts(std::span<const std::byte> said) {
    if (!begins_with(said, whereabouts_magic, whereabouts_bytes)) return std::nullopt;
    return Whereabouts{wire::load_u64(said.data() + after_magic),
                       wire::load_u32(said.data() + after_magic + 8),
                       wire::load_u32(said.data() + after_magic + 12)};
}

}  // namespace inquest::rdma

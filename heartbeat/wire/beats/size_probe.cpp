#include "heartbeat/wire/beats/size_probe.hpp"

#include "heartbeat/wire/bytes/little_endian.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace inquest::wire {
namespace {

constexpr std::array size_probe_magic{std::byte{'I'}, std::byte{'N'}, std::byte{'S'}};
constexpr std::uint8_t size_probe_version = 1;
constexpr std::size_t size_row_bytes = 5;

namespace size_probe_at {
constexpr std::size_t version = 3, cluster = 4, key = 8, path = 9, sender = 10, incarnation = 12,
                      session = 16, pair = 20, mtu = 28, bytes = 30, is_long = 32, count = 33,
                      rows = 34;
}

}  // namespace

std::vector<std::byte> encode_size_probe(const SizeProbe& probe, std::size_t header_bytes,
                                         const Keyring& keyring) {
    const std::size_t mac_at = size_probe_at::rows + probe.rows.size() * size_row_bytes;
    const std::size_t padded =
        probe.is_long && probe.bytes > header_bytes ? probe.bytes - header_bytes : 0;
    std::vector<std::byte> bytes(std::max(mac_at + mac_bytes, padded));
    std::byte* const to = bytes.data();
    std::ranges::copy(size_probe_magic, to);
    store_little_endian(to + size_probe_at::version, size_probe_version);
    store_little_endian(to + size_probe_at::cluster, keyring.cluster().value);
    store_little_endian(to + size_probe_at::key, keyring.signing().value);
    store_little_endian(to + size_probe_at::path, probe.path.value);
    store_little_endian(to + size_probe_at::sender, probe.sender.value);
    store_little_endian(to + size_probe_at::incarnation, probe.stamp.incarnation.value);
    store_little_endian(to + size_probe_at::session, probe.stamp.session.value);
    store_little_endian(to + size_probe_at::pair, probe.stamp.pair);
    store_little_endian(to + size_probe_at::mtu, probe.mtu);
    store_little_endian(to + size_probe_at::bytes, probe.bytes);
    store_little_endian(to + size_probe_at::is_long, static_cast<std::uint8_t>(probe.is_long));
    store_little_endian(to + size_probe_at::count, static_cast<std::uint8_t>(probe.rows.size()));
    std::byte* next = to + size_probe_at::rows;
    for (const SizeProbe::Row& one : probe.rows) {
        store_little_endian(next, one.peer.value);
        store_little_endian(next + 2, static_cast<std::uint8_t>(one.state));
        store_little_endian(next + 3, static_cast<std::uint8_t>(one.is_in_doubt));
        store_little_endian(next + 4, one.loss_percent);
        next += size_row_bytes;
    }
    std::ranges::copy(keyring.mac(0, std::span(bytes).first(mac_at)), next);
    return bytes;
}

bool looks_like_size_probe(std::span<const std::byte> bytes) {
    return bytes.size() >= size_probe_at::rows &&
           std::ranges::equal(bytes.first(size_probe_magic.size()), size_probe_magic);
}

std::optional<SizeProbe> decode_size_probe(std::span<const std::byte> bytes,
                                           const Keyring& keyring) {
    const std::byte* const from = bytes.data();
    if (!looks_like_size_probe(bytes) ||
        load_u8(from + size_probe_at::version) != size_probe_version ||
        load_u32(from + size_probe_at::cluster) != keyring.cluster().value ||
        load_u8(from + size_probe_at::is_long) > 1)
        return std::nullopt;
    const std::size_t mac_at =
        size_probe_at::rows + load_u8(from + size_probe_at::count) * size_row_bytes;
    const std::size_t key = keyring.place_of(KeyId(load_u8(from + size_probe_at::key)));
    if (bytes.size() < mac_at + mac_bytes || key == keyring.size() ||
        !keyring.authentic(key, bytes.first(mac_at), bytes.subspan(mac_at).first<mac_bytes>()))
        return std::nullopt;
    SizeProbe probe{.sender = MemberId(load_u16(from + size_probe_at::sender)),
                    .path = PathId(load_u8(from + size_probe_at::path)),
                    .stamp = {Incarnation(load_u32(from + size_probe_at::incarnation)),
                              Session(load_u32(from + size_probe_at::session)),
                              load_u64(from + size_probe_at::pair)},
                    .mtu = load_u16(from + size_probe_at::mtu),
                    .bytes = load_u16(from + size_probe_at::bytes),
                    .is_long = load_u8(from + size_probe_at::is_long) == 1};
    for (std::size_t next = size_probe_at::rows; next < mac_at; next += size_row_bytes) {
        const auto state = static_cast<FullSize>(load_u8(from + next + 2));
        const std::uint8_t doubt = load_u8(from + next + 3);
        const std::uint8_t loss = load_u8(from + next + 4);
        if (state > FullSize::lost || doubt > 1 || loss > 100) return std::nullopt;
        probe.rows.push_back({MemberId(load_u16(from + next)), state, doubt == 1, loss});
    }
    return probe;
}

}  // namespace inquest::wire

#include "heartbeat/wire/beats/poison_pill.hpp"

#include "heartbeat/wire/bytes/little_endian.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string_view>

namespace inquest::wire {
namespace {

constexpr std::string_view pill_magic = "INQW";
constexpr std::uint8_t word_version = 1;
constexpr std::uint8_t says_condemned = 1;

namespace pill_at {
constexpr std::size_t version = 4, pill = 5, key = 6, cluster = 8, sender = 12, condemned = 14,
                      incarnation = 16, index = 24, mac = 32;
}
static_assert(pill_at::mac + mac_bytes == poison_pill_bytes);

bool sound(const PoisonPill& pill) {
    return pill.sender != no_member_id && pill.condemned != no_member_id &&
           pill.sender != pill.condemned && pill.incarnation != Incarnation{} && pill.index != 0;
}

void write(const PoisonPill& pill, const Keyring& keyring, std::size_t key, KeyId id,
           DiskBlockBytes to) {
    std::fill(to.begin(), to.end(), std::byte{0});
    std::memcpy(to.data(), pill_magic.data(), pill_magic.size());
    store_little_endian(to.data() + pill_at::version, word_version);
    store_little_endian(to.data() + pill_at::pill, says_condemned);
    store_little_endian(to.data() + pill_at::key, id.value);
    store_little_endian(to.data() + pill_at::cluster, keyring.cluster().value);
    store_little_endian(to.data() + pill_at::sender, pill.sender.value);
    store_little_endian(to.data() + pill_at::condemned, pill.condemned.value);
    store_little_endian(to.data() + pill_at::incarnation, pill.incarnation.value);
    store_little_endian(to.data() + pill_at::index, pill.index);
    const Mac mac = keyring.mac(key, to.first(pill_at::mac));
    std::copy(mac.begin(), mac.end(), to.begin() + pill_at::mac);
}

}  // namespace

bool encode(const PoisonPill& pill, const Keyring& keyring, DiskBlockBytes to) {
    if (!sound(pill) || keyring.size() == 0) return false;
    write(pill, keyring, 0, keyring.signing(), to);
    return true;
}

std::optional<PoisonPill> decode_poison_pill(DiskBlock block, const Keyring& keyring) {
    if (std::memcmp(block.data(), pill_magic.data(), pill_magic.size()) != 0) return std::nullopt;
    const KeyId id(load_u8(block.data() + pill_at::key));
    const std::size_t key = keyring.place_of(id);
    if (key == keyring.size() || !keyring.authentic(key, block.first(pill_at::mac),
                                                    block.subspan<pill_at::mac, mac_bytes>()))
        return std::nullopt;
    const PoisonPill pill{MemberId(load_u16(block.data() + pill_at::sender)),
                          MemberId(load_u16(block.data() + pill_at::condemned)),
                          Incarnation(load_u32(block.data() + pill_at::incarnation)),
                          load_u64(block.data() + pill_at::index)};
    if (!sound(pill)) return std::nullopt;
    // A signed pill with another encoding comes from another version.
    alignas(8) std::array<std::byte, disk_block_bytes> again;
    write(pill, keyring, key, id, again);
    if (!std::equal(again.begin(), again.end(), block.begin())) return std::nullopt;
    return pill;
}

}  // namespace inquest::wire

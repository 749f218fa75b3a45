#include "heartbeat/wire/beats/removal_notice.hpp"

#include "heartbeat/wire/bytes/little_endian.hpp"

#include <algorithm>

namespace inquest::wire {
namespace {

constexpr std::array removal_notice_magic{std::byte{'I'}, std::byte{'N'}, std::byte{'R'}};

namespace dismissal_at {
constexpr std::size_t version = 3, cluster = 4, key = 8, sender = 10, removed = 12, index = 16,
                      mac = 24;
}
static_assert(dismissal_at::mac + mac_bytes == removal_notice_bytes);

bool sound(const RemovalNotice& notice) {
    return notice.sender != no_member_id && notice.removed != no_member_id &&
           notice.sender != notice.removed && notice.index != 0;
}

}  // namespace

std::optional<RemovalNoticeBytes> encode(const RemovalNotice& notice, const Keyring& keyring,
                                         KeyId key) {
    const std::size_t place = keyring.place_of(key);
    if (place == keyring.size() || !sound(notice)) return std::nullopt;
    RemovalNoticeBytes bytes{};
    std::copy(removal_notice_magic.begin(), removal_notice_magic.end(), bytes.begin());
    store_little_endian(bytes.data() + dismissal_at::version, removal_notice_version);
    store_little_endian(bytes.data() + dismissal_at::cluster, keyring.cluster().value);
    store_little_endian(bytes.data() + dismissal_at::key, key.value);
    store_little_endian(bytes.data() + dismissal_at::sender, notice.sender.value);
    store_little_endian(bytes.data() + dismissal_at::removed, notice.removed.value);
    store_little_endian(bytes.data() + dismissal_at::index, notice.index);
    const Mac mac = keyring.mac(place, std::span<const std::byte>(bytes).first(dismissal_at::mac));
    std::copy(mac.begin(), mac.end(), bytes.begin() + dismissal_at::mac);
    return bytes;
}

std::optional<RemovalNotice> decode_removal_notice(std::span<const std::byte> datagram,
                                                   const Keyring& keyring) {
    if (datagram.size() != removal_notice_bytes ||
        !std::equal(removal_notice_magic.begin(), removal_notice_magic.end(), datagram.begin()))
        return std::nullopt;
    const std::byte* bytes = datagram.data();
    const KeyId key(load_u8(bytes + dismissal_at::key));
    const std::size_t place = keyring.place_of(key);
    if (place == keyring.size() ||
        !keyring.authentic(place, datagram.first(dismissal_at::mac),
                           datagram.subspan<dismissal_at::mac, mac_bytes>()))
        return std::nullopt;
    const RemovalNotice notice{MemberId(load_u16(bytes + dismissal_at::sender)),
                               MemberId(load_u16(bytes + dismissal_at::removed)),
                               load_u64(bytes + dismissal_at::index)};
    // A signed notice with another encoding comes from another version.
    const auto again = sound(notice) ? encode(notice, keyring, key) : std::nullopt;
    if (!again || !std::equal(again->begin(), again->end(), datagram.begin())) return std::nullopt;
    return notice;
}

}  // namespace inquest::wire

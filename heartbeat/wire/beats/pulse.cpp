#include "heartbeat/wire/beats/pulse.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/wire/bytes/little_endian.hpp"

#include <algorithm>
#include <cstring>
#include <limits>
#include <string_view>

namespace inquest::wire {
namespace {

constexpr std::string_view pulse_magic = "INQP";
constexpr std::uint8_t pulse_version = 1;

namespace pulse_at {
constexpr std::size_t version = 4, key = 5, member = 6, cluster = 8, incarnation = 12, session = 16,
                      boot_tag = 20, iterations = 24, instant = 32, disk_waits = 40,
                      guard_waits = 44, mac = 48;
}
static_assert(pulse_at::mac + mac_bytes == pulse_bytes);

/// Weeks are enough.
std::uint32_t clamped_ms(Duration length) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(length).count();
    return static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(ms, 0, std::numeric_limits<std::uint32_t>::max()));
}

bool sound(const Pulse& pulse) {
    return pulse.member != no_member_id && pulse.incarnation != Incarnation{} &&
           pulse.session != Session{};
}

}  // namespace

void encode(const Pulse& pulse, const Keyring& keyring, std::span<std::byte, pulse_bytes> to) {
    INQUEST_ASSERT(sound(pulse) && keyring.size() > 0);
    std::memcpy(to.data(), pulse_magic.data(), pulse_magic.size());
    store_little_endian(to.data() + pulse_at::version, pulse_version);
    store_little_endian(to.data() + pulse_at::key, keyring.signing().value);
    store_little_endian(to.data() + pulse_at::member, pulse.member.value);
    store_little_endian(to.data() + pulse_at::cluster, keyring.cluster().value);
    store_little_endian(to.data() + pulse_at::incarnation, pulse.incarnation.value);
    store_little_endian(to.data() + pulse_at::session, pulse.session.value);
    store_little_endian(to.data() + pulse_at::boot_tag, pulse.boot_tag);
    store_little_endian(to.data() + pulse_at::iterations, pulse.iterations);
    store_little_endian(to.data() + pulse_at::instant, pulse.at.time_since_epoch().count());
    store_little_endian(to.data() + pulse_at::disk_waits, clamped_ms(pulse.waits.disk));
    store_little_endian(to.data() + pulse_at::guard_waits, clamped_ms(pulse.waits.guard));
    const Mac mac = keyring.mac(0, to.first<pulse_at::mac>());
    std::copy(mac.begin(), mac.end(), to.begin() + pulse_at::mac);
}

std::optional<Pulse> decode_pulse(std::span<const std::byte, pulse_bytes> bytes,
                                  const Keyring& keyring) {
    const bool is_one = std::memcmp(bytes.data(), pulse_magic.data(), pulse_magic.size()) == 0 &&
                        load_u8(bytes.data() + pulse_at::version) == pulse_version &&
                        load_u32(bytes.data() + pulse_at::cluster) == keyring.cluster().value;
    const std::size_t key = keyring.place_of(KeyId(load_u8(bytes.data() + pulse_at::key)));
    if (!is_one || key == keyring.size() ||
        !keyring.authentic(key, bytes.first<pulse_at::mac>(),
                           bytes.subspan<pulse_at::mac, mac_bytes>()))
        return std::nullopt;
    const Pulse pulse{
        MemberId(load_u16(bytes.data() + pulse_at::member)),
        Incarnation(load_u32(bytes.data() + pulse_at::incarnation)),
        Session(load_u32(bytes.data() + pulse_at::session)),
        load_u32(bytes.data() + pulse_at::boot_tag),
        load_u64(bytes.data() + pulse_at::iterations),
        at(Duration(load_little_endian<Duration::rep>(bytes.data() + pulse_at::instant))),
        {std::chrono::milliseconds(load_u32(bytes.data() + pulse_at::disk_waits)),
         std::chrono::milliseconds(load_u32(bytes.data() + pulse_at::guard_waits))},
    };
    return sound(pulse) ? std::optional(pulse) : std::nullopt;
}

}  // namespace inquest::wire

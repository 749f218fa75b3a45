#include "heartbeat/wire/beats/last_will.hpp"

#include "heartbeat/core/settings/config.hpp"

#include <sodium.h>

#include <algorithm>

namespace inquest::wire {
namespace {

constexpr std::uint8_t last_will_version = 1;
constexpr std::size_t name_max = 63;     ///< of an interface; Linux takes 15
constexpr std::size_t address_max = 63;  ///< an IPv6 address has 39 letters

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LastWill>& will) {
    pack.number(will.self);
    pack.number(will.incarnation);
    pack.number(will.session);
    pack.number(will.boot_tag);
    pack.number(will.config_hash);
    pack.length(will.beat_interval);
    pack.length(will.restart_grace);
    pack.number(will.paths);
    pack.bounded(will.speaks_on, [&](auto& path) { pack.number(path); });
    pack.bounded(will.peers, [&](auto& peer) { pack.number(peer); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LastWillMessage::Way>& way) {
    pack.number(way.path);
    pack.text(way.interface, name_max);
    pack.text(way.address, address_max);
    pack.number(way.port);
    pack.list(way.peers, members_max, [&](auto& peer) { pack.text(peer, address_max); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LastWillMessage>& last_will) {
    fields(pack, last_will.will);
    pack.number(last_will.cluster);
    pack.number(last_will.key_id);
    pack.fixed(last_will.key);
    pack.list(last_will.ways, paths_max, [&](auto& way) { fields(pack, way); });
}

/// A supervisor makes beats of it: they must have a form on the wire.
bool sound(const LastWill& will) {
    const bool has_paths = will.paths >= 1 && will.paths <= paths_max &&
                           std::all_of(will.speaks_on.begin(), will.speaks_on.end(),
                                       [&](PathId path) { return path.value < will.paths; });
    const bool has_peers = std::all_of(will.peers.begin(), will.peers.end(), [&](MemberId peer) {
        return peer != nobody && peer != will.self &&
               std::count(will.peers.begin(), will.peers.end(), peer) == 1;
    });
    return will.self != nobody && will.incarnation.value != 0 && will.session.value != 0 &&
           will.beat_interval >= beat_interval_min && will.beat_interval <= beat_interval_max &&
           will.restart_grace > Duration::zero() && has_paths && has_peers;
}

bool sound(const LastWillMessage& last_will) {
    return last_will.key_id.value != 0 && sound(last_will.will) &&
           std::all_of(last_will.ways.begin(), last_will.ways.end(), [&](const auto& way) {
               return way.path.value < last_will.will.paths && way.port != 0;
           });
}

}  // namespace

Bytes encode(const std::optional<LastWillMessage>& last_will) {
    Bytes bytes;
    bytes.reserve(last_will_bytes_max);  // no copies of the key are left behind by growing
    Writer writer(bytes);
    writer.number(last_will_version);
    writer.optional(last_will, [&](const LastWillMessage& held) { fields(writer, held); });
    return bytes;
}

std::optional<std::optional<LastWillMessage>> decode_last_will(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t read = 0;
    reader.number(read);
    reader.must(read == last_will_version);
    std::optional<LastWillMessage> last_will;
    reader.optional(last_will, [&](LastWillMessage& held) {
        fields(reader, held);
        reader.must(sound(held));
    });
    if (!reader.complete()) return std::nullopt;
    return last_will;
}

void wipe(Bytes& bytes) {
    sodium_memzero(bytes.data(), bytes.size());
    bytes.clear();
}

void wipe(LastWillMessage& last_will) {
    sodium_memzero(last_will.key.data(), last_will.key.size());
}

}  // namespace inquest::wire

#include "heartbeat/wire/beats/beat_handover.hpp"

#include "heartbeat/core/settings/config.hpp"

#include <sodium.h>

#include <algorithm>

namespace inquest::wire {
namespace {

constexpr std::uint8_t beat_handover_version = 1;
constexpr std::size_t name_max = 63;     ///< of an interface; Linux takes 15
constexpr std::size_t address_max = 63;  ///< an IPv6 address has 39 letters

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<BeatHandover>& beat_state) {
    pack.number(beat_state.self);
    pack.number(beat_state.incarnation);
    pack.number(beat_state.session);
    pack.number(beat_state.boot_tag);
    pack.number(beat_state.config_hash);
    pack.length(beat_state.beat_interval);
    pack.length(beat_state.restart_grace);
    pack.number(beat_state.paths);
    pack.bounded(beat_state.sends_on, [&](auto& path) { pack.number(path); });
    pack.bounded(beat_state.peers, [&](auto& peer) { pack.number(peer); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<BeatHandoverMessage::Way>& way) {
    pack.number(way.path);
    pack.text(way.interface, name_max);
    pack.text(way.address, address_max);
    pack.number(way.port);
    pack.list(way.peers, members_max, [&](auto& peer) { pack.text(peer, address_max); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<BeatHandoverMessage>& handover) {
    fields(pack, handover.beat_state);
    pack.number(handover.cluster);
    pack.number(handover.key_id);
    pack.fixed(handover.key);
    pack.list(handover.ways, paths_max, [&](auto& way) { fields(pack, way); });
}

/// The supervisor builds beats from it, and they must be encodable.
bool sound(const BeatHandover& beat_state) {
    const bool has_paths = beat_state.paths >= 1 && beat_state.paths <= paths_max &&
                           std::all_of(beat_state.sends_on.begin(), beat_state.sends_on.end(),
                                       [&](PathId path) { return path.value < beat_state.paths; });
    const bool has_peers =
        std::all_of(beat_state.peers.begin(), beat_state.peers.end(), [&](MemberId peer) {
            return peer != no_member_id && peer != beat_state.self &&
                   std::count(beat_state.peers.begin(), beat_state.peers.end(), peer) == 1;
        });
    return beat_state.self != no_member_id && beat_state.incarnation.value != 0 &&
           beat_state.session.value != 0 && beat_state.beat_interval >= beat_interval_min &&
           beat_state.beat_interval <= beat_interval_max &&
           beat_state.restart_grace > Duration::zero() && has_paths && has_peers;
}

bool sound(const BeatHandoverMessage& handover) {
    return handover.key_id.value != 0 && sound(handover.beat_state) &&
           std::all_of(handover.ways.begin(), handover.ways.end(), [&](const auto& way) {
               return way.path.value < handover.beat_state.paths && way.port != 0;
           });
}

}  // namespace

Bytes encode(const std::optional<BeatHandoverMessage>& handover) {
    Bytes bytes;
    bytes.reserve(beat_handover_bytes_max);  // no copies of the key are left behind by growing
    Writer writer(bytes);
    writer.number(beat_handover_version);
    writer.optional(handover, [&](const BeatHandoverMessage& held) { fields(writer, held); });
    return bytes;
}

std::optional<std::optional<BeatHandoverMessage>> decode_beat_handover(
    std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t read = 0;
    reader.number(read);
    reader.must(read == beat_handover_version);
    std::optional<BeatHandoverMessage> handover;
    reader.optional(handover, [&](BeatHandoverMessage& held) {
        fields(reader, held);
        reader.must(sound(held));
    });
    if (!reader.complete()) return std::nullopt;
    return handover;
}

void wipe(Bytes& bytes) {
    sodium_memzero(bytes.data(), bytes.size());
    bytes.clear();
}

void wipe(BeatHandoverMessage& handover) {
    sodium_memzero(handover.key.data(), handover.key.size());
}

}  // namespace inquest::wire

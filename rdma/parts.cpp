#include "rdma/parts.hpp"

#include "heartbeat/wire/bytes/little_endian.hpp"

#include <algorithm>

namespace inquest::rdma {

void encode(const PartHeader& header, std::span<std::byte, part_header_bytes> to) {
    std::fill(to.begin(), to.end(), std::byte{0});
    wire::store_little_endian(to.data(), header.sender.value);
    wire::store_little_endian(to.data() + 2, header.number);
    to[4] = std::byte{header.place};
    to[5] = std::byte{header.parts};
}

std::optional<PartHeader> decode_part(std::span<const std::byte> datagram) {
    if (datagram.size() < part_header_bytes) return std::nullopt;
    const PartHeader header{MemberId(wire::load_u16(datagram.data())),
                            wire::load_u16(datagram.data() + 2), wire::load_u8(datagram.data() + 4),
                            wire::load_u8(datagram.data() + 5)};
    const bool sound = header.sender != no_member_id && header.place < header.parts &&
                       header.parts <= parts_max && wire::load_u16(datagram.data() + 6) == 0;
    return sound ? std::optional(header) : std::nullopt;
}

std::size_t parts_of(std::size_t bytes, std::size_t room) {
    const std::size_t parts = bytes == 0 ? 1 : (bytes + room - 1) / room;
    return parts <= parts_max ? parts : 0;
}

Joiner::Begun& Joiner::place_of(MemberId sender) {
    const auto known = std::find_if(begun_.begin(), begun_.end(),
                                    [&](const Begun& each) { return each.of.sender == sender; });
    if (known != begun_.end()) return *known;
    oldest_ = (oldest_ + 1) % begun_.size();
    return begun_[oldest_];
}

std::optional<Joiner::Joined> Joiner::take(std::span<const std::byte> datagram) {
    const auto header = decode_part(datagram);
    if (!header) return std::nullopt;
    const auto part = datagram.subspan(part_header_bytes);
    if (header->parts == 1) return Joined{header->sender, part};
    Begun& begun = place_of(header->sender);
    if (header->place == 0) {
        begun.of = *header;
        begun.next = 0;
        begun.length = 0;
    }
    const bool follows = begun.of.sender == header->sender && begun.of.number == header->number &&
                         begun.of.parts == header->parts && begun.next == header->place;
    if (!follows || begun.length + part.size() > begun.bytes.size()) return std::nullopt;
    std::copy(part.begin(), part.end(), begun.bytes.begin() + static_cast<long>(begun.length));
    begun.length += part.size();
    ++begun.next;
    if (begun.next < begun.of.parts) return std::nullopt;
    begun.next = parts_max;  // it is done: a part that comes twice begins nothing
    return Joined{header->sender, std::span(begun.bytes).first(begun.length)};
}

}  // namespace inquest::rdma

#include "heartbeat/wire/local/guard_packets.hpp"

#include "heartbeat/wire/local/guard_line.hpp"

#include <algorithm>
#include <utility>

namespace inquest::wire {
namespace {

constexpr std::uint8_t guard_part_tag = 0xcf;
constexpr std::size_t guard_part_head_bytes = 9;

Bytes guard_part_of(std::span<const std::byte> message, std::size_t offset) {
    Bytes packet;
    Writer writer(packet, guard_version);
    writer.number(guard_part_tag);
    writer.number(static_cast<std::uint32_t>(message.size()));
    writer.number(static_cast<std::uint32_t>(offset));
    const auto part =
        message.subspan(offset, std::min(guard_part_bytes_max, message.size() - offset));
    packet.insert(packet.end(), part.begin(), part.end());
    return packet;
}

}  // namespace

void GuardOutbox::add(Bytes message, const Send& send) {
    const bool is_whole = message.size() <= guard_part_bytes_max;
    flush(send);
    if (is_whole && packets_.empty()) return void(send(message));
    if (bytes_ > guard_message_bytes_max) return;
    const auto queue = [this](Bytes packet) {
        bytes_ += packet.size();
        packets_.push_back(std::move(packet));
    };
    if (is_whole) return queue(std::move(message));
    for (std::size_t offset = 0; offset < message.size(); offset += guard_part_bytes_max)
        queue(guard_part_of(message, offset));
    flush(send);
}

void GuardOutbox::flush(const Send& send) {
    for (; !packets_.empty() && send(packets_.front()); packets_.pop_front())
        bytes_ -= packets_.front().size();
}

std::optional<std::span<const std::byte>> GuardInbox::take(std::span<const std::byte> packet) {
    if (packet.size() <= guard_part_head_bytes || packet[0] != std::byte{guard_part_tag})
        return packet;
    Reader reader(packet.subspan(1));
    std::uint32_t length = 0, offset = 0;
    reader.number(length);
    reader.number(offset);
    if (offset == 0) {
        message_.clear();
        length_ = length;
    }
    const auto part = packet.subspan(guard_part_head_bytes);
    if (length != length_ || length > guard_message_bytes_max || offset != message_.size() ||
        part.size() > length - offset) {
        message_.clear();
        return std::span<const std::byte>();
    }
    message_.insert(message_.end(), part.begin(), part.end());
    if (message_.size() < length_) return std::nullopt;
    return message_;
}

}  // namespace inquest::wire

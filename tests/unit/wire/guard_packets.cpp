#include "heartbeat/wire/local/guard_packets.hpp"

#include "heartbeat/wire/local/guard_line.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace inquest::wire::guard_packets_test {
namespace {

Bytes message_of(std::size_t length) {
    Bytes bytes(length, std::byte{0xf0});
    for (std::size_t i = 1; i < length; i += 251) bytes[i] = static_cast<std::byte>(i);
    return bytes;
}

struct Socket {
    std::size_t room = 0;
    std::vector<Bytes> packets;
    GuardOutbox::Send send = [this](std::span<const std::byte> packet) {
        if (packets.size() >= room) return false;
        packets.emplace_back(packet.begin(), packet.end());
        return true;
    };

    std::vector<Bytes> messages() const {
        GuardInbox inbox;
        std::vector<Bytes> all;
        for (const Bytes& packet : packets) {
            if (const auto whole = inbox.take(packet))
                all.emplace_back(whole->begin(), whole->end());
        }
        return all;
    }
};

}  // namespace

TEST_CASE("guard packets: a short message travels as it is, or is lost") {
    Socket socket{.room = 2};
    GuardOutbox outbox;
    const std::vector sent{message_of(1), message_of(guard_part_bytes_max)};
    outbox.add(sent[0], socket.send);
    outbox.add(sent[1], socket.send);
    outbox.add(message_of(9), socket.send);
    CHECK(outbox.is_empty());
    CHECK((socket.packets == sent));
    CHECK((socket.messages() == sent));
}

TEST_CASE("guard packets: a long message waits for room, and keeps its place") {
    Socket socket{.room = 3};
    GuardOutbox outbox;
    const std::vector sent{message_of(guard_part_bytes_max * 5 + 1), message_of(20),
                           message_of(guard_message_bytes_max)};
    for (const Bytes& message : sent) outbox.add(message, socket.send);
    outbox.add(message_of(30), socket.send);
    CHECK(socket.messages().empty());
    socket.room = 1000;
    outbox.flush(socket.send);
    CHECK(outbox.is_empty());
    CHECK((socket.messages() == sent));
}

TEST_CASE("guard packets: a part that does not fit gives no valid message") {
    Socket socket{.room = 3};
    GuardOutbox().add(message_of(guard_part_bytes_max * 3), socket.send);
    SUBCASE("a gap") { socket.packets.erase(socket.packets.begin() + 1); }
    SUBCASE("beyond its end") { socket.packets.back().push_back({}); }
    SUBCASE("too long") {
        socket.packets.resize(1);
        socket.packets[0][4] = std::byte{1};
    }
    CHECK((socket.messages() == std::vector<Bytes>(1)));
}

}  // namespace inquest::wire::guard_packets_test

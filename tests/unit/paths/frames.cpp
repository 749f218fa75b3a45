// Frames on one link: what is sent there, and what is taken for ours.
#include "heartbeat/paths/frames.hpp"

#include <doctest/doctest.h>

#include <cstring>
#include <string>
#include <vector>

namespace inquest::paths::frames_test {
namespace {

using Frame = std::vector<std::byte>;

constexpr MacAddress card{0x3c, 0xec, 0xef, 0x12, 0x34, 0x56};
constexpr FrameGroup group{1, 7740};

/// As it comes from the wire: the padding of a card is behind it.
Frame frame_of(const std::string& datagram, const FrameGroup& to = group, std::size_t padding = 0) {
    FrameHeader header(source_for(card), to);
    header.set_length(datagram.size());
    Frame frame(header.bytes().begin(), header.bytes().end());
    for (const char letter : datagram) frame.push_back(static_cast<std::byte>(letter));
    frame.resize(frame.size() + padding);
    return frame;
}

std::string opened(const Frame& frame) {
    const auto datagram = FrameHeader(source_for(card), group).open(frame);
    if (!datagram) return "refused";
    return {reinterpret_cast<const char*>(datagram->data()), datagram->size()};
}

}  // namespace

TEST_CASE("frames: what comes in one is the datagram that went in") {
    CHECK(opened(frame_of("a beat")) == "a beat");
    CHECK(opened(frame_of("a beat", group, 38)) == "a beat");
    CHECK(opened(frame_of("")) == "");
    CHECK_MESSAGE(opened(frame_of("a beat", {1, 7741})) == "refused", "of another cluster");
    CHECK_MESSAGE(opened(frame_of("a beat", {2, 7740})) == "refused", "of the other leg");
    Frame cut = frame_of("a beat");
    cut.pop_back();
    CHECK(opened(cut) == "refused");
    for (std::size_t length = 0; length < FrameHeader::size; ++length) {
        cut.resize(length);
        CHECK(opened(cut) == "refused");
    }
}

TEST_CASE("frames: the bytes are those that the header promises") {
    const Frame frame = frame_of("x");
    const std::vector<unsigned> expected{0x03, 0x49, 0x4e, 0x01, 0x1e, 0x3c, 0x3a, 0xec, 0xef,
                                         0x12, 0x34, 0x56, 0x88, 0xb5, 0x00, 0x01, 'x'};
    REQUIRE(frame.size() == expected.size());
    for (std::size_t i = 0; i < frame.size(); ++i) {
        CAPTURE(i);
        CHECK(std::to_integer<unsigned>(frame[i]) == expected[i]);
    }
}

TEST_CASE("frames: with a VLAN the tag stands before the type, and only there") {
    FrameHeader header(source_for(card), group, 4094);
    header.set_length(300);
    const std::vector<unsigned> expected{0x03, 0x49, 0x4e, 0x01, 0x1e, 0x3c, 0x3a,
                                         0xec, 0xef, 0x12, 0x34, 0x56, 0x81, 0x00,
                                         0xef, 0xfe, 0x88, 0xb5, 0x01, 0x2c};
    const auto bytes = header.bytes();
    REQUIRE(bytes.size() == expected.size());
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        CAPTURE(i);
        CHECK(std::to_integer<unsigned>(bytes[i]) == expected[i]);
    }
    const auto heard = header.open(frame_of("a beat"));
    REQUIRE(heard);
    CHECK(heard->size() == 6);
}

TEST_CASE("frames: a leg is never called as its bond, which may have a leg's address") {
    for (const int number : {0x00, 0x3c, 0x52, 0x02, 0x06, 0xfe}) {
        const auto first = static_cast<std::uint8_t>(number);
        CAPTURE(first);
        const MacAddress own{first, 1, 2, 3, 4, 5};
        const MacAddress source = source_for(own);
        CHECK(source != own);
        CHECK((source[0] & 0x01) == 0);
        CHECK((source[0] & 0x02) != 0);
        CHECK(source[5] == own[5]);
    }
}

}  // namespace inquest::paths::frames_test

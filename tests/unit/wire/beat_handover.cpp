// A daemon's will comes through to its supervisor whole, or not at all.
#include "heartbeat/wire/beats/beat_handover.hpp"

#include "heartbeat/wire/beats/beat_codec.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <variant>

namespace inquest::beat_handover_test {

using namespace inquest::wire;
using namespace std::chrono_literals;

namespace {

BeatHandoverMessage handover_message() {
    BeatHandover beat_state{.self = MemberId(3),
                            .incarnation = Incarnation(5),
                            .session = Session(2),
                            .boot_tag = 77,
                            .config_hash = 7,
                            .beat_interval = 100ms,
                            .restart_grace = 3s,
                            .paths = 2};
    for (const PathId path : {PathId(0), PathId(1)}) beat_state.sends_on.push_back(path);
    for (const MemberId peer : {MemberId(1), MemberId(2)}) beat_state.peers.push_back(peer);
    BeatHandoverMessage left{
        .beat_state = beat_state, .cluster = cluster_tag("prod"), .key_id = KeyId(4)};
    left.key.fill(std::byte{0x5a});
    left.ways = {{PathId(0), "eth0", "192.0.2.3", 7740, {"192.0.2.1", "192.0.2.2"}},
                 {PathId(1), "eth1", "2001:db8::3", 7741, {"2001:db8::1"}}};
    return left;
}

}  // namespace

TEST_CASE("a testament comes through as it was left") {
    const auto read = decode_beat_handover(encode(handover_message()));
    REQUIRE(read.has_value());
    CHECK(*read == handover_message());
}

TEST_CASE("that there is none comes through as well") {
    const auto read = decode_beat_handover(encode(std::nullopt));
    REQUIRE(read.has_value());
    CHECK_FALSE(read->has_value());
}

TEST_CASE("no part of a testament is one, nor anything longer") {
    Bytes bytes = encode(handover_message());
    for (std::size_t length = 0; length < bytes.size(); ++length) {
        CAPTURE(length);
        CHECK_FALSE(decode_beat_handover(std::span(bytes).first(length)).has_value());
    }
    bytes.push_back(std::byte{0});
    CHECK_FALSE(decode_beat_handover(bytes).has_value());
}

TEST_CASE("a testament of which no beat could be made is refused") {
    struct Row {
        const char* why;
        std::function<void(BeatHandoverMessage&)> change;
    };
    const Row rows[] = {
        {"nobody left it", [](BeatHandoverMessage& left) { left.beat_state.self = no_member_id; }},
        {"of no boot", [](BeatHandoverMessage& left) { left.beat_state.incarnation = {}; }},
        {"of no run", [](BeatHandoverMessage& left) { left.beat_state.session = {}; }},
        {"without paths", [](BeatHandoverMessage& left) { left.beat_state.paths = 0; }},
        {"more paths than there are",
         [](BeatHandoverMessage& left) { left.beat_state.paths = paths_max + 1; }},
        {"it spoke on another path",
         [](BeatHandoverMessage& left) { left.beat_state.sends_on.push_back(PathId(2)); }},
        {"it is its own peer",
         [](BeatHandoverMessage& left) { left.beat_state.peers.push_back(MemberId(3)); }},
        {"a peer twice",
         [](BeatHandoverMessage& left) { left.beat_state.peers.push_back(MemberId(2)); }},
        {"nobody is a peer",
         [](BeatHandoverMessage& left) { left.beat_state.peers.push_back(no_member_id); }},
        {"faster than beats can be",
         [](BeatHandoverMessage& left) { left.beat_state.beat_interval = 1ms; }},
        {"of no length", [](BeatHandoverMessage& left) { left.beat_state.restart_grace = 0ms; }},
        {"under no key", [](BeatHandoverMessage& left) { left.key_id = {}; }},
        {"a way of no path", [](BeatHandoverMessage& left) { left.ways[0].path = PathId(2); }},
        {"to port 0", [](BeatHandoverMessage& left) { left.ways[1].port = 0; }},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        BeatHandoverMessage left = handover_message();
        row.change(left);
        CHECK_FALSE(decode_beat_handover(encode(left)).has_value());
    }
}

TEST_CASE("what a keeper says of a testament has a form on the wire") {
    SupervisorBeats supervisor;
    supervisor.on_daemon_alive((*decode_beat_handover(encode(handover_message())))->beat_state);
    supervisor.daemon_died(at(1s));
    Actions actions;
    supervisor.step(at(1s), actions);
    REQUIRE(actions.size() == 2);
    for (const Action& action : actions) CHECK(sound(std::get<SendBeat>(action).beat));
}

TEST_CASE("nothing of a key stays where it was wiped") {
    BeatHandoverMessage left = handover_message();
    wipe(left);
    CHECK(left.key == std::array<std::byte, key_bytes>{});
    Bytes bytes = encode(handover_message());
    wipe(bytes);
    CHECK(bytes.empty());
}

}  // namespace inquest::beat_handover_test

// When a card asks, connects and reads: against a peer that answers, hangs, or is gone.
#include "rdma/acquaintance.hpp"
#include "rdma/hello.hpp"
#include "rdma/pulse_reader.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::rdma::talk_test {
namespace {

using namespace std::chrono_literals;
using Task = PulseReader::Task;

constexpr PulseReader::Pace pace{250ms, 250ms};

/// What the reader wants within a round, as "c0 c1 r0".
std::string wishes(PulseReader& reader, Instant now) {
    std::string all;
    for (;;) {
        const PulseReader::Wish wish = reader.next(now, pace);
        if (wish.task == Task::nothing) return all;
        all += (all.empty() ? "" : " ") + std::string(wish.task == Task::read ? "r" : "c") +
               std::to_string(wish.connection);
    }
}

PulseReader connected() {
    PulseReader reader;
    CHECK(wishes(reader, at(10s)) == "c0 c1");
    reader.connected(0);
    reader.connected(1);
    return reader;
}

}  // namespace

TEST_SUITE("rdma.talk") {
    TEST_CASE("two connections are made while the peer is well, and one is read over") {
        PulseReader reader = connected();
        for (int i = 1; i <= 10; ++i) {
            CHECK(wishes(reader, at(10s + i * 250ms)) == "r0");
            CHECK(wishes(reader, at(10s + i * 250ms + 100ms)) == "");
            reader.answered(0);
        }
    }

    TEST_CASE("a read that takes too long is left where it is, and the other connection is used") {
        PulseReader reader = connected();
        CHECK(wishes(reader, at(11s)) == "r0");
        CHECK(wishes(reader, at(11s + 249ms)) == "");
        CHECK(wishes(reader, at(11250ms)) == "r1");
        CHECK_MESSAGE(wishes(reader, at(11500ms)) == "",
                      "both are waited for: nothing is given up");
        CHECK(wishes(reader, at(1min)) == "");
        CHECK(reader.is_connected());
        reader.answered(1);
        CHECK(wishes(reader, at(1min)) == "r1");
        reader.answered(0);
        CHECK_MESSAGE(wishes(reader, at(1min + 250ms)) == "r0", "the one that answered last");
    }

    TEST_CASE("a connection that broke is made anew, after a pause") {
        PulseReader reader = connected();
        CHECK(wishes(reader, at(11s)) == "r0");
        reader.lost(0);
        CHECK(wishes(reader, at(11500ms)) == "r1");
        reader.answered(1);
        CHECK(wishes(reader, at(12s)) == "c0 r1");
        reader.lost(0);
        CHECK(wishes(reader, at(12s + 10ms)) == "");
    }

    TEST_CASE("where the peer's datagrams go is asked for as long as nobody says it") {
        Acquaintance peer;
        CHECK(peer.should_ask(at(10s)));
        peer.asked(at(10s));
        CHECK_FALSE(peer.should_ask(at(11s)));
        CHECK_FALSE(peer.should_give_up(at(11s)));
        CHECK(peer.should_give_up(at(12s)));
        peer.not_answered();
        CHECK(peer.should_ask(at(12s)));
    }

    TEST_CASE("a peer that is heard is not asked again, unless it has begun anew") {
        Acquaintance peer;
        peer.asked(at(10s));
        peer.answered();
        for (int i = 0; i < 100; ++i) {
            peer.heard(at(10s + i * 100ms));
            CHECK_FALSE(peer.should_ask(at(10s + i * 100ms)));
        }
        SUBCASE("it asks itself") {
            peer.doubt();
            CHECK(peer.should_ask(at(20s)));
            peer.asked(at(20s));
            peer.answered();
            peer.heard(at(20500ms));
            CHECK_FALSE(peer.should_ask(at(21s)));
        }
        SUBCASE("it has fallen silent") { CHECK(peer.should_ask(at(21s))); }
    }

    TEST_CASE(
        "a peer that returns after a silence is asked until it answers, although it is heard") {
        Acquaintance peer;
        peer.asked(at(10s));
        peer.answered();
        peer.heard(at(10s));
        peer.heard(at(70s));
        CHECK(peer.should_ask(at(70s)));
        peer.asked(at(70s));
        for (int i = 1; i <= 30; ++i) peer.heard(at(70s + i * 100ms));
        peer.not_answered();
        CHECK(peer.should_ask(at(73s)));
        peer.asked(at(73s));
        peer.answered();
        peer.heard(at(73500ms));
        CHECK_FALSE(peer.should_ask(at(74s)));
    }

    TEST_CASE(
        "what the ends say of themselves survives the way, and nothing else is taken for it") {
        const Hello hello{wire::cluster_tag("lab"), MemberId(3), 17};
        auto said = encode(hello);
        CHECK(decode_hello(said) == hello);
        CHECK_FALSE(decode_hello(std::span(said).first(hello_bytes - 1)));
        CHECK_FALSE(decode_whereabouts(said));
        said[0] = std::byte{0};
        CHECK_FALSE(decode_hello(said));
        CHECK_FALSE(decode_hello(encode(Hello{hello.cluster, no_member_id, 17})));
        const Whereabouts there{0x123456789abc, 42, 4096};
        CHECK(decode_whereabouts(encode(there)) == there);
        CHECK_FALSE(decode_whereabouts(encode(hello)));
    }
}

}  // namespace inquest::rdma::talk_test

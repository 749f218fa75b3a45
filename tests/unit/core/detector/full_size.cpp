// How soon the probes find an MTU black hole, and what they must not take for one.
#include "heartbeat/core/detector/full_size.hpp"

#include <doctest/doctest.h>

#include <array>
#include <random>
#include <vector>

namespace inquest::full_size_test {
namespace {

using namespace std::chrono_literals;

constexpr PathId lan(0);

MemberId member(std::size_t place) { return MemberId(static_cast<std::uint16_t>(place + 1)); }

/// Three nodes on one switch. The port of the last one may be narrow.
struct Segment {
    bool is_multicast;
    std::vector<FullSizeWatch> nodes{};
    std::size_t to_last_max = 9000;
    std::size_t from_last_max = 9000;
    unsigned loss_percent = 0;
    double beat_loss_from_last_to_first = 0;
    std::size_t sent = 0;
    bool was_lost = false;
    Instant now = at(1h);
    std::minstd_rand dice{1};

    explicit Segment(bool multicast) : is_multicast(multicast) {
        for (std::size_t i = 0; i < 3; ++i) {
            nodes.emplace_back(member(i), Incarnation(1), Session(1));
            set_mtu(i, 9000);
        }
        run(2s);
    }

    void set_mtu(std::size_t node, std::uint32_t mtu) {
        nodes[node].set_targets({{lan, member((node + 1) % 3), mtu, is_multicast},
                                 {lan, member((node + 2) % 3), mtu, is_multicast}});
    }
    FullSize state(std::size_t node, std::size_t peer) const {
        return nodes[node].state(lan, member(peer));
    }

    void deliver(std::size_t from, const FullSizeWatch::Send& send) {
        ++sent;
        const std::size_t bytes = send.probe.is_long ? send.probe.bytes : 100U;
        for (std::size_t to = 0; to < 3; ++to) {
            const bool fits =
                (from != 2 || bytes <= from_last_max) && (to != 2 || bytes <= to_last_max);
            if (fits && (is_multicast || send.to == member(to)) && dice() % 100 >= loss_percent)
                nodes[to].heard(send.probe, now);
            was_lost = was_lost || state(to, from) == FullSize::lost;
        }
    }

    void run(Duration length) {
        for (const Instant end = now + length; now < end; now += FullSizeWatch::tick) {
            for (std::size_t from = 0; from < 3; ++from) {
                const auto loss = [&](PathId, MemberId peer) {
                    return from == 0 && peer == member(2) ? beat_loss_from_last_to_first : 0;
                };
                for (const FullSizeWatch::Send& send : nodes[from].take_due(now, loss))
                    deliver(from, send);
            }
        }
    }
};

std::array<Segment, 2> both_kinds() { return {Segment(false), Segment(true)}; }

}  // namespace

TEST_CASE("full size: a sender learns what each peer misses of its heartbeats, and forgets it") {
    for (Segment& net : both_kinds()) {
        net.beat_loss_from_last_to_first = 0.25;
        net.run(4s);
        CHECK(net.nodes[2].outbound_loss(lan, member(0)) == 0.25);
        CHECK(net.nodes[2].outbound_loss(lan, member(1)) == 0);
        CHECK(net.nodes[1].outbound_loss(lan, member(0)) == 0);
        net.loss_percent = 100;
        net.run(16s);
        CHECK(net.nodes[2].outbound_loss(lan, member(0)) == 0);
    }
}

TEST_CASE("full size: both ends know of a black hole within 8 s, and of its repair within 2 s") {
    using Port = std::array<std::size_t, 2>;
    for (Segment& net : both_kinds()) {
        for (const Port& port : {Port{1500, 1500}, Port{8999, 9000}, Port{9000, 8999}}) {
            net.to_last_max = port[0];
            net.from_last_max = port[1];
            net.run(8s);
            CHECK(net.state(0, 2) == FullSize::lost);
            CHECK(net.state(2, 0) == FullSize::lost);
            CHECK(net.state(0, 1) == FullSize::passes);
            net.to_last_max = net.from_last_max = 9000;
            net.run(2s);
            CHECK(net.state(0, 2) == FullSize::passes);
            CHECK(net.state(2, 0) == FullSize::passes);
        }
    }
}

TEST_CASE("full size: random loss raises no alarm, and hides no black hole") {
    for (Segment& net : both_kinds()) {
        for (const unsigned percent : {60U, 20U}) {
            net.loss_percent = percent;
            net.run(30min);
        }
        CHECK_FALSE(net.was_lost);
        net.to_last_max = net.from_last_max = 1500;
        net.run(15s);
        CHECK(net.state(0, 2) == FullSize::lost);
    }
}

TEST_CASE("full size: a witness with a smaller MTU is tested at its own") {
    for (Segment& net : both_kinds()) {
        net.to_last_max = net.from_last_max = 1400;
        net.run(2s);
        net.set_mtu(2, 1400);
        net.run(1min);
        CHECK_FALSE(net.was_lost);
        CHECK(net.state(0, 2) == FullSize::passes);
        CHECK(net.nodes[0].bytes(lan, member(2)) == 1400);
        CHECK(net.nodes[0].bytes(lan, member(1)) == 9000);
    }
}

TEST_CASE("full size: a dead peer is unknown, and gets no long probes") {
    for (Segment& net : both_kinds()) {
        net.to_last_max = net.from_last_max = 0;
        net.run(20s);
        CHECK_FALSE(net.was_lost);
        CHECK(net.state(0, 2) == FullSize::unknown);
        CHECK(net.nodes[0].bytes(lan, member(2)) == 0);
    }
}

TEST_CASE("full size: a sound path costs one pair in 3 s") {
    for (Segment& net : both_kinds()) {
        net.sent = 0;
        net.run(30s);
        CHECK(net.sent == (net.is_multicast ? 60U : 120U));
    }
}

TEST_CASE("full size: a replayed short probe counts once") {
    Segment net(true);
    const auto no_loss = [](PathId, MemberId) { return 0.0; };
    const SizeProbe probe = net.nodes[0].take_due(net.now + 3s, no_loss).at(1).probe;
    for (int i = 0; i < 2 * FullSizeWatch::misses_max; ++i) net.nodes[1].heard(probe, net.now);
    CHECK(net.state(1, 0) == FullSize::passes);
}

}  // namespace inquest::full_size_test

// The work of a path's thread, step by step on a simulated InfiniBand subnet.
#if __has_include(<rdma/rdma_cma.h>)
#include "rdma/card.hpp"

#include "rdma/card_path.hpp"
#include "rdma/port_monitor.hpp"
#include "tests/unit/rdma/subnet.hpp"

#include <doctest/doctest.h>

#include <arpa/inet.h>
#include <list>
#include <memory>
#include <string>

namespace inquest::rdma::card_test {
namespace {

using namespace std::chrono_literals;
using subnet::Subnet;

constexpr std::uint16_t beat_port = 7740;

/// One end of a path, with the event loop's side of its queues.
struct PathEnd {
    PathEnd(subnet::Port& where, std::uint16_t id, const std::string& address)
        : port(where),
          line(std::make_unique<CardLine>(
              CardOptions{wire::cluster_tag("lab"), MemberId(id), address, beat_port},
              threads::Bell(), threads::Bell())) {
        line->patience = Duration(1s).count();
        line->pulse_every = Duration(200ms).count();
        line->shown.bytes.fill(static_cast<std::byte>(id));
    }

    void start(const PathEnd& peer) {
        card = std::make_unique<Card>(*line);
        const CardOptions& its = peer.line->options;
        line->peers.place() = {};
        line->peers.place().push_back({its.self, *paths::Endpoint::parse(its.address, beat_port)});
        line->peers.publish();
    }

    void step(Instant now) {
        if (CardDatagram* const beat = line->to_send.place()) {
            *beat = {.when = now, .peer = no_member_id, .length = 100};
            line->to_send.put();
        }
        card->step(now);
        for (; line->came.first() != nullptr; line->came.drop()) ++beats;
        for (; line->read.first() != nullptr; line->read.drop())
            pulse = std::to_integer<int>(line->read.first()->bytes.back());
    }

    std::string reason() const {
        return trouble_text(line->trouble, line->error, line->options.address, "mlx4_0 port 1");
    }

    subnet::Port& port;
    std::unique_ptr<CardLine> line;
    std::unique_ptr<Card> card;
    int beats = 0;
    int pulse = 0;  ///< the byte that the peer shows, which is its id
};

/// Two nodes with a dual-port card each, and a path on each port.
struct TwoNodes {
    TwoNodes() {
        a1.start(a2);
        a2.start(a1);
        b1.start(b2);
        b2.start(b1);
    }

    PathEnd& add(subnet::Adapter& adapter, std::uint8_t port, std::uint16_t id) {
        const std::string address = (port == 1 ? "192.0.2." : "198.51.100.") + std::to_string(id);
        const auto lid = static_cast<std::uint16_t>(10 * port + id);
        return ends.emplace_back(net.ports[address] = {&adapter, port, lid}, id, address);
    }

    void pass(Duration time) {
        for (const Instant until = now + time; now < until;) {
            now += 100ms;
            for (PathEnd& end : ends) {
                if (end.card) end.step(now);
            }
        }
    }

    /// In the next second each end gets every heartbeat, and reads its peer's pulse.
    void expect_all_paths_work() {
        for (PathEnd& end : ends) end.beats = end.pulse = 0;
        pass(1s);
        for (const PathEnd& end : ends) {
            CAPTURE(end.line->options.address);
            CHECK(end.reason().empty());
            CHECK(end.beats == 10);
            CHECK(end.pulse == 3 - end.line->options.self.value);
        }
    }

    Subnet net;
    subnet::Adapter& card1 = net.add_adapter();
    subnet::Adapter& card2 = net.add_adapter();
    std::list<PathEnd> ends;
    PathEnd& a1 = add(card1, 1, 1);
    PathEnd& b1 = add(card1, 2, 1);
    PathEnd& a2 = add(card2, 1, 2);
    PathEnd& b2 = add(card2, 2, 2);
    Instant now = at(100s);
};

struct TwoRoceNodes : TwoNodes {
    TwoRoceNodes() {
        for (PathEnd& end : ends) {
            end.port.mac = 0x0200'0000'0000U + end.port.lid;
            end.port.lid = 0;
        }
        pass(3s);
    }
};

}  // namespace

TEST_SUITE("rdma.card") {
    TEST_CASE_FIXTURE(TwoNodes, "peers exchange heartbeats and pulses, and then stop resolving") {
        pass(3s);
        const int requests = net.address_requests;
        expect_all_paths_work();
        pass(10s);
        CHECK(net.address_requests == requests);
    }

    TEST_CASE_FIXTURE(TwoNodes, "the last log lines are read, and a daemon's end is reported") {
        pass(3s);
        *a1.line->boxes_wanted.place() = MemberId(2);
        a1.line->boxes_wanted.put();
        pass(1s);
        REQUIRE(a1.line->boxes.first() != nullptr);
        CHECK(a1.line->boxes.first()->bytes.back() == std::byte{2});
        CHECK(a1.line->closed.first() == nullptr);
        a2.card.reset();
        pass(100ms);
        REQUIRE(a1.line->closed.first() != nullptr);
        CHECK(a1.line->closed.first()->peer == MemberId(2));
    }

    TEST_CASE_FIXTURE(TwoNodes, "a node that is no peer gets neither heartbeats nor a pulse") {
        a1.line->peers.place() = {};
        a1.line->peers.publish();
        pass(5s);
        CHECK(a1.beats + a2.beats == 0);
        CHECK(a2.pulse == 0);
    }

    TEST_CASE("a peer that reboots with another LID and the same queue pair number is reached") {
        for (Duration downtime = 5s; downtime < 7s; downtime += 500ms) {
            CAPTURE(downtime.count());
            TwoNodes nodes;
            nodes.pass(3s);
            for (PathEnd* end : {&nodes.a2, &nodes.b2}) {
                end->port.state = IBV_PORT_DOWN;
                end->card.reset();
            }
            nodes.pass(downtime);
            nodes.card2.next_pair = subnet::Adapter::first_pair;
            nodes.a2.port = {&nodes.card2, 1, 77};
            nodes.b2.port = {&nodes.card2, 2, 78};
            nodes.a2.start(nodes.a1);
            nodes.b2.start(nodes.b1);
            nodes.pass(4s);
            nodes.expect_all_paths_work();
        }
    }

    TEST_CASE_FIXTURE(TwoRoceNodes, "a peer with another MAC is reached") {
        a2.port.mac += 100;
        SUBCASE("after a reboot, with the same queue pair number") {
            a2.card.reset();
            b2.card.reset();
            pass(5s);
            card2.next_pair = subnet::Adapter::first_pair;
            a2.start(a1);
            b2.start(b1);
        }
        SUBCASE("while it runs, and is heard all the time") {
            // netdevice_event deletes and adds the GID; del_gid keeps an entry that is in use.
            ++a2.port.gid_index;
            Subnet::raise(a2.port, IBV_EVENT_GID_CHANGE);
        }
        pass(4s);
        expect_all_paths_work();
    }

    TEST_CASE_FIXTURE(TwoRoceNodes, "the GID of another address does not disturb the path") {
        const std::uint32_t pair = card2.next_pair;
        Subnet::raise(a2.port, IBV_EVENT_GID_CHANGE);
        expect_all_paths_work();
        CHECK(card2.next_pair == pair);
    }

    TEST_CASE("the path returns with its address, although the GID was deleted late") {
        // A read or a heartbeat fails first, depending on the moment.
        for (const Duration offset : {0ms, 100ms}) {
            TwoRoceNodes nodes;
            nodes.pass(offset);
            subnet::Port& port = nodes.a2.port;
            port.has_address = false;
            nodes.pass(500ms);
            CHECK(nodes.a2.line->trouble != CardTrouble::none);
            port.gid_index = -1;
            Subnet::raise(port, IBV_EVENT_GID_CHANGE);
            nodes.pass(3s);
            port.has_address = true;
            port.gid_index = 2;
            nodes.pass(5s);
            nodes.expect_all_paths_work();
        }
    }

    TEST_CASE_FIXTURE(TwoNodes, "each of two paths on one card gets the events of its port") {
        pass(3s);
        // The path on the first port has its turn first, and empties the shared context.
        for (PathEnd* end : {&b2, &a2}) {
            const std::uint32_t pair = card2.next_pair;
            end->port.lid += 100;
            Subnet::raise(end->port, IBV_EVENT_LID_CHANGE);
            pass(200ms);
            CHECK_MESSAGE(card2.next_pair > pair, "it has bound again");
            pass(3s);
            expect_all_paths_work();
        }
        Subnet::raise(a1.port, IBV_EVENT_DEVICE_FATAL);
        pass(100ms);
        CHECK(a1.line->trouble == CardTrouble::card_lost);
        CHECK(b1.line->trouble == CardTrouble::card_lost);
    }

    TEST_CASE_FIXTURE(TwoNodes, "an event from before the bind closes no path") {
        rdma_event_channel* const channel = rdma_create_event_channel();
        rdma_cm_id* id = nullptr;
        REQUIRE(rdma_create_id(channel, &id, nullptr, RDMA_PS_UDP) == 0);
        sockaddr_in address{.sin_family = AF_INET};
        REQUIRE(::inet_pton(AF_INET, a1.line->options.address.c_str(), &address.sin_addr) == 1);
        REQUIRE(rdma_bind_addr(id, reinterpret_cast<sockaddr*>(&address)) == 0);
        Subnet::raise(a1.port, IBV_EVENT_LID_CHANGE);
        Subnet::raise(a1.port, IBV_EVENT_DEVICE_FATAL);
        {
            PortMonitor monitor(*id);
            REQUIRE_FALSE(monitor.open(Instant{}).has_value());
            const PortMonitor::Events old = monitor.take_events();
            CHECK(old.any);
            CHECK_FALSE(monitor.check(old, Instant{}).has_value());
            Subnet::raise(a1.port, IBV_EVENT_LID_CHANGE);
            CHECK(monitor.take_events().has_moved);
        }
        rdma_destroy_id(id);
        rdma_destroy_event_channel(channel);
    }

    TEST_CASE_FIXTURE(TwoNodes, "a port without a subnet manager is not called down") {
        a1.port.state = IBV_PORT_INIT;
        b1.port.state = IBV_PORT_DOWN;
        pass(2s);
        CHECK(a1.reason() ==
              "mlx4_0 port 1: the link is up, but no subnet manager has activated the port; run "
              "opensm on two nodes");
        CHECK(b1.reason().ends_with("the port is down"));
        a1.port.state = b1.port.state = IBV_PORT_ACTIVE;
        pass(5s);
        expect_all_paths_work();
    }

    TEST_CASE_FIXTURE(TwoNodes, "without a usable device the remedy names package and module") {
        net.has_provider = false;
        pass(1s);
        CHECK(a1.reason().find("install ibverbs-providers") != std::string::npos);
        CHECK(a1.reason().find("mlx4_ib") != std::string::npos);
        net.has_provider = true;
        pass(4s);
        expect_all_paths_work();
    }
}

}  // namespace inquest::rdma::card_test
#endif

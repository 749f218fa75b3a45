// The udp path against a real kernel: two network namespaces with a pair of veths, made by
// this program and gone with it. Nothing outside is touched.
//
// Judged by content and order, not by speed: waits end when what they wait for is there, and their
// bound is far beyond any machine's slowness. Without the right to make a network namespace it says
// so and exits with 77 (CTest: skipped).
#include "heartbeat/paths/socket_path.hpp"
#include "tests/netns/two_nodes.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <fcntl.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sched.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

namespace inquest::probe {
namespace {

constexpr int skipped = 77;

template <typename Predicate>
void wait_until(Predicate&& holds) {
    for (int waited_ms = 0; !holds(); ++waited_ms) {
        REQUIRE(waited_ms < wait_max_ms);
        ::usleep(1000);
    }
}

/// Bytes of memory that the datagrams in the socket's queue take.
std::uint32_t queued_bytes(const SocketPath& path) {
    std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
    socklen_t size = sizeof memory;
    REQUIRE(::getsockopt(path.fd(), SOL_SOCKET, SO_MEMINFO, memory.data(), &size) == 0);
    return memory[SK_MEMINFO_RMEM_ALLOC];
}

int option(const SocketPath& path, int level, int name) {
    int value = -1;
    socklen_t size = sizeof value;
    REQUIRE(::getsockopt(path.fd(), level, name, &value, &size) == 0);
    return value;
}

TEST_CASE("a beat arrives with its source and its instant, on IPv4 and IPv6") {
    const TwoNodes lab;
    struct Row {
        const char* n1;
        const char* n2;
    };
    for (const Row& row : {Row{"192.0.2.1", "192.0.2.2"}, Row{"2001:db8::1", "2001:db8::2"}}) {
        CAPTURE(row.n1);
        SocketPath sender = opened(lab.n2, row.n2);
        SocketPath receiver = opened(lab.n1, row.n1);
        const Endpoint to = *Endpoint::parse(row.n1, paths::port_default);

        const Instant before = read_clocks().now;
        sender.send(bytes_of("beat"), to);
        wait_readable(receiver.fd());
        const Instant arrived_by = read_clocks().now;
        ::usleep(300'000);  // the datagram waits, and must not look younger for it
        const Hearing hearing = drain(receiver);

        REQUIRE(hearing.datagrams.size() == 1);
        const Heard& heard = hearing.datagrams[0];
        CHECK(heard.text == "beat");
        CHECK(heard.from == *Endpoint::parse(row.n2, paths::port_default));
        CHECK(heard.arrived >= before - 50ms);  // two clocks, read one after the other
        CHECK(heard.arrived <= arrived_by + 50ms);
        CHECK(hearing.drained.complete);
        CHECK(receiver.counters().unstamped == 0);
        CHECK(sender.counters().sent == 1);
    }
}

/// A link without any address, as a leg of a bond is.
SocketPath opened_link(const Namespace& node, const paths::SocketOptions& options = {"eth0"}) {
    node.enter();
    SocketPath path(options);
    REQUIRE(path.open(read_clocks().now).error().value() == EINPROGRESS);
    path.await_opening();
    REQUIRE(path.opened(read_clocks().now).has_value());
    return path;
}

TEST_CASE("frames reach everybody on a link but their sender") {
    const TwoNodes lab;
    for (const Namespace* node : {&lab.n2, &lab.n1}) {
        node->enter();
        run("ip address flush dev eth0");
    }
    SUBCASE("the link is all that there is") {}
    SUBCASE("a bridge takes all that comes, as one above a bond does") {
        run("ip link add br0 type bridge");
        run("ip link set br0 up");
        run("ip link set eth0 master br0");
    }
    paths::SocketOptions sending{"eth0"};
    SUBCASE("a switch wants the tag of a VLAN") { sending.vlan = 7; }
    SocketPath sender = opened_link(lab.n2, sending);
    SocketPath receiver = opened_link(lab.n1);
    SocketPath of_others = opened_link(lab.n1, {"eth0", "", 7741});

    const Instant before = read_clocks().now;
    sender.send(bytes_of("beat"), Endpoint{});
    const Hearing hearing = hear(receiver, 1);
    CHECK(hearing.datagrams[0].text == "beat");
    CHECK(hearing.datagrams[0].arrived >= before - 50ms);
    CHECK(receiver.counters().unstamped == 0);
    CHECK(sender.counters().sent == 1);
    CHECK(drain(sender).datagrams.empty());
    CHECK(drain(of_others).drained.datagrams == 0);

    receiver.send(bytes_of("and back"), Endpoint{});
    CHECK(hear(sender, 1).datagrams[0].text == "and back");
}

TEST_CASE("the rule that is shipped keeps frames from the guests on a bridge, and from no path") {
    const TwoNodes lab;
    SocketPath sender = opened_link(lab.n2);
    lab.n1.enter();
    run("ip link add br0 type bridge");
    run("ip link set br0 up");
    run("ip link set eth0 master br0");
    SocketPath receiver = opened_link(lab.n1);
    SocketPath guest = opened_link(lab.n1, {"br0"});
    sender.send(bytes_of("beat"), Endpoint{});
    CHECK(hear(guest, 1).datagrams[0].text == "beat");
    CHECK(hear(receiver, 1).datagrams[0].text == "beat");

    lab.n1.enter();
    run("nft -f " INQUEST_SPARE_GUESTS);
    sender.send(bytes_of("beat"), Endpoint{});
    CHECK(hear(receiver, 1).datagrams[0].text == "beat");
    CHECK(drain(guest).datagrams.empty());
}

TEST_CASE("the socket asks the network for precedence, and for no fragments") {
    const TwoNodes lab;
    const SocketPath v4 = opened(lab.n1, "192.0.2.1");
    CHECK(option(v4, IPPROTO_IP, IP_TOS) == 0xc0);
    CHECK(option(v4, IPPROTO_IP, IP_MTU_DISCOVER) == IP_PMTUDISC_INTERFACE);
    CHECK(option(v4, SOL_SOCKET, SO_PRIORITY) == 6);
    CHECK(v4.receive_buffer_bytes() == 2 * paths::receive_buffer_wanted_bytes);
    const SocketPath v6 = opened(lab.n1, "2001:db8::1");
    CHECK(option(v6, IPPROTO_IPV6, IPV6_TCLASS) == 0xc0);
    CHECK(option(v6, IPPROTO_IPV6, IPV6_V6ONLY) == 1);
    CHECK(option(v6, SOL_SOCKET, SO_PRIORITY) == 6);
}

TEST_CASE("without a name the path takes the interface that carries the address") {
    const TwoNodes lab;
    CHECK(opened(lab.n1, "192.0.2.1", "").interface() == "eth0");
    CHECK(opened(lab.n1, "2001:db8::1", "").interface() == "eth0");
}

TEST_CASE("an opening that cannot be says why") {
    const TwoNodes lab;
    const SocketPath taken = opened(lab.n1, "192.0.2.1");
    struct Row {
        const char* why;
        paths::SocketOptions options;
        int error;
    };
    const Row rows[] = {
        {"no such interface", {"eth7", "192.0.2.9"}, ENODEV},
        {"a name that the kernel would cut to eth0",
         {"eth0/0123456789abcdef", "192.0.2.9"},
         ENODEV},
        {"not our address", {"eth0", "192.0.2.9"}, EADDRNOTAVAIL},
        {"nobody's address", {"", "192.0.2.9"}, EADDRNOTAVAIL},
        {"a second daemon", {"eth0", "192.0.2.1"}, EADDRINUSE},
        {"a renamed interface is found by its address", {"eth7", "192.0.2.1"}, EADDRINUSE},
        {"not an address", {"eth0", "n1"}, EINVAL},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        SocketPath path(row.options);
        const Result<void> done = path.open(read_clocks().now);
        REQUIRE_FALSE(done.has_value());
        CHECK(done.error().value() == row.error);
        CHECK_FALSE(path.is_open());
    }
}

TEST_CASE("one batch reaches everybody who can be reached, and every error is counted") {
    const TwoNodes lab;
    SocketPath receiver = opened(lab.n2, "192.0.2.2");
    SocketPath sender = opened(lab.n1, "192.0.2.1");
    const Endpoint reachable = *Endpoint::parse("192.0.2.2", paths::port_default);
    const Endpoint broadcast = *Endpoint::parse("192.0.2.255", paths::port_default);
    const Endpoint other_family = *Endpoint::parse("2001:db8::2", paths::port_default);
    const std::array to{reachable, broadcast, reachable, Endpoint(), other_family, reachable};

    sender.send(bytes_of("beat"), to);
    CHECK(sender.counters().sent == 3);
    CHECK(sender.counters().send_errors.of(EACCES) == 1);
    CHECK(sender.counters().send_errors.total() == 3);
    CHECK(hear(receiver, 3).datagrams.size() == 3);

    const std::vector<std::byte> too_long(1600);
    sender.send(too_long, reachable);
    CHECK(sender.counters().send_errors.of(EMSGSIZE) == 1);
}

TEST_CASE("datagrams in a stuck card's queue do not silence the socket on another card") {
    const TwoNodes lab;
    SocketPath receiver = opened(lab.n2, "192.0.2.2");
    lab.n1.enter();
    run("ip link add stuck up type veth peer name far");
    run("ip link set far up");
    run("ip route add 192.0.2.3 dev stuck");
    run("ip neighbour add 192.0.2.3 lladdr 02:00:00:00:00:03 dev stuck");
    run("tc qdisc add dev stuck root tbf rate 8bit burst 1600 limit 100mb");
    run("ip address add 192.0.2.1/32 dev stuck");
    SocketPath sender = opened(lab.n1, "192.0.2.1");
    const std::vector<std::byte> beat(1200);
    constexpr int fq_codel_packets = 10'240;
    for (int i = 0; i < fq_codel_packets; ++i)
        sender.send(beat, *Endpoint::parse("192.0.2.3", paths::port_default));
    sender.send(beat, *Endpoint::parse("192.0.2.2", paths::port_default));
    REQUIRE(sender.counters().lost_full == 0);
    CHECK(hear(receiver, 1).datagrams.size() == 1);
}

TEST_CASE("a peer whose port is closed disturbs nobody") {
    const TwoNodes lab;
    SocketPath sender = opened(lab.n1, "192.0.2.1");
    SocketPath other = opened(lab.n2, "192.0.2.2");
    const Endpoint closed = *Endpoint::parse("192.0.2.2", 9);
    const Endpoint open = *Endpoint::parse("192.0.2.2", paths::port_default);
    for (int i = 0; i < 20; ++i) {
        sender.send(bytes_of("beat"), closed);
        sender.send(bytes_of("beat"), open);
    }
    CHECK(sender.counters().sent == 40);
    CHECK(sender.counters().send_errors.total() == 0);
    CHECK(hear(other, 20).datagrams.size() == 20);
    other.send(bytes_of("beat"), *Endpoint::parse("192.0.2.1", paths::port_default));
    CHECK(hear(sender, 1).datagrams.size() == 1);
}

TEST_CASE("a long datagram is refused, and the ones around it are heard") {
    const TwoNodes lab;
    SocketPath receiver = opened(lab.n1, "192.0.2.1");
    SocketPath sender = opened(lab.n2, "192.0.2.2");
    const Endpoint to = *Endpoint::parse("192.0.2.1", paths::port_default);
    sender.send(bytes_of("first"), to);
    sender.send(std::vector<std::byte>(paths::datagram_max_bytes + 1), to);
    sender.send(std::vector<std::byte>(paths::datagram_max_bytes), to);
    sender.send(bytes_of(""), to);

    const Hearing hearing = hear(receiver, 3);
    REQUIRE(hearing.datagrams.size() == 3);
    CHECK(hearing.datagrams[0].text == "first");
    CHECK(hearing.datagrams[1].text.size() == paths::datagram_max_bytes);
    CHECK(hearing.datagrams[2].text.empty());
    CHECK(receiver.counters().oversized == 1);
    CHECK(hearing.drained.datagrams == 4);
}

TEST_CASE("a drain stops at its limit and says so, and age survives it") {
    const TwoNodes lab;
    SocketPath receiver = opened(lab.n1, "192.0.2.1");
    SocketPath sender = opened(lab.n2, "192.0.2.2");
    const Endpoint to = *Endpoint::parse("192.0.2.1", paths::port_default);
    sender.send(bytes_of("beat"), to);
    wait_readable(receiver.fd());
    const std::uint32_t one = queued_bytes(receiver);
    for (int i = 1; i < 200; ++i) sender.send(bytes_of("beat"), to);
    wait_until([&] { return queued_bytes(receiver) >= 200 * one; });
    const Instant arrived_by = read_clocks().now;

    const Hearing first = drain(receiver, 150);
    CHECK(first.datagrams.size() == 150);
    CHECK_FALSE(first.drained.complete);
    ::usleep(200'000);
    const Hearing second = drain(receiver);
    CHECK(second.datagrams.size() == 50);
    CHECK(second.drained.complete);
    for (const Heard& heard : second.datagrams) CHECK(heard.arrived <= arrived_by + 50ms);
}

TEST_CASE("what the kernel drops is told at the very drain that follows") {
    const TwoNodes lab;
    SocketPath receiver = opened(lab.n1, "192.0.2.1");
    const int small = 16 * 1024;
    REQUIRE(::setsockopt(receiver.fd(), SOL_SOCKET, SO_RCVBUF, &small, sizeof small) == 0);
    SocketPath sender = opened(lab.n2, "192.0.2.2");
    const Endpoint to = *Endpoint::parse("192.0.2.1", paths::port_default);
    sender.send(bytes_of("first"), to);  // from here on the neighbour is known
    hear(receiver, 1);
    const std::vector<std::byte> beat(1200);
    constexpr std::size_t beats = 500;
    for (std::size_t i = 0; i < beats; ++i) sender.send(beat, to);

    // The drops after the last datagram that found room are the ones that would be told too late.
    const auto& counters = receiver.counters();
    const Hearing first = hear(receiver, 1);
    CHECK(first.drained.kernel_drops > 0);
    wait_until([&] {
        drain(receiver);
        return counters.kernel_drops + counters.received == beats + 1;
    });
    CHECK(drain(receiver).drained.kernel_drops == 0);
}

}  // namespace
}  // namespace inquest::probe

int main(int argc, char** argv) {
    if (::unshare(CLONE_NEWNET) != 0) {
        fmt::print("skipped: a network namespace cannot be made here (root, or CAP_SYS_ADMIN)\n");
        return inquest::probe::skipped;
    }
    return doctest::Context(argc, argv).run();
}

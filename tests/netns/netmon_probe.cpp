// netmon against a real kernel: the faults of a path's local half that it reports. A part of the
// program of socket_path_probe.cpp.
#include "netmon/rtnetlink.hpp"
#include "tests/netns/two_nodes.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstdlib>
#include <string>
#include <vector>

namespace inquest::probe {
namespace {

using netmon::Change;
using netmon::News;
using netmon::Watch;

/// Reads until `path` is told to be good or broken as wanted.
Change wait_for(Watch& watch, PathId path, bool good) {
    for (;;) {
        Result<News> news = watch.read();
        REQUIRE(news.has_value());
        for (const Change& change : news->changes) {
            if (change.path == path && change.good == good) return change;
        }
        if (news->complete) wait_readable(watch.fd());
    }
}

TEST_CASE("netmon names what is wrong with the local half, and the path works when it is back") {
    const TwoNodes lab;
    SocketPath path = opened(lab.n1, "192.0.2.1");
    const PathId id(3);
    Result<Watch> watch = Watch::open({{id, "eth0", "192.0.2.1"}});
    REQUIRE(watch.has_value());
    CHECK(wait_for(*watch, id, true).reopen);

    const auto comes_back = [&] {
        const Change good = wait_for(*watch, id, true);
        if (good.reopen) REQUIRE(path.open(read_clocks().now).has_value());
        SocketPath peer = opened(lab.n2, "192.0.2.2");
        peer.send(bytes_of("beat"), *Endpoint::parse("192.0.2.1", paths::port_default));
        CHECK(hear(path, 1).datagrams.size() == 1);
        lab.n1.enter();
        return good.reopen;
    };

    SUBCASE("switched off and on") {
        run("ip link set eth0 down");
        CHECK(wait_for(*watch, id, false).reason == "eth0: switched off (ip link set eth0 up)");
        run("ip link set eth0 up");
        CHECK_FALSE(comes_back());
    }
    SUBCASE("the other end of the cable") {
        lab.n2.enter();
        run("ip link set eth0 down");
        CHECK(wait_for(*watch, id, false).reason == "eth0: no carrier");
        run("ip link set eth0 up");
        CHECK_FALSE(comes_back());
    }
    SUBCASE("the address goes and returns") {
        run("ip address del 192.0.2.1/24 dev eth0");
        CHECK(wait_for(*watch, id, false).reason == "192.0.2.1 is not on eth0");
        run("ip address add 192.0.2.1/24 dev eth0");
        CHECK(comes_back());
    }
    SUBCASE("the address moves to another interface") {
        run("ip link add eth1 type veth peer name eth1-far");
        run("ip link set eth1 up");
        run("ip address add 192.0.2.1/32 dev eth1");
        run("ip address del 192.0.2.1/24 dev eth0");
        CHECK(wait_for(*watch, id, false).reason == "eth1: no carrier");
        run("ip link del eth1");
        CHECK(wait_for(*watch, id, false).reason == "192.0.2.1 is not on eth0");
        run("ip address add 192.0.2.1/24 dev eth0");
        CHECK(comes_back());
    }
    SUBCASE("the interface is deleted and created again") {
        run("ip link del eth0");
        CHECK(wait_for(*watch, id, false).reason == "eth0: no such interface");
        const Endpoint to = *Endpoint::parse("192.0.2.2", paths::port_default);
        path.send(bytes_of("beat"), to);  // into nowhere
        CHECK(path.counters().send_errors.total() == 1);
        CHECK(drain(path).drained.complete);
        lab.plug_in();
        TwoNodes::address(lab.n2, 2);
        TwoNodes::address(lab.n1, 1);
        CHECK(comes_back());
    }
    SUBCASE("the interface is renamed and named back") {
        run("ip link set eth0 down");
        run("ip link set eth0 name other0");
        wait_for(*watch, id, false);
        run("ip link set other0 name eth0");
        run("ip link set eth0 up");
        comes_back();
    }
    SUBCASE("the interface is moved to another namespace and back") {
        run("ip link set eth0 netns " + lab.n2.path() + " name guest0");
        CHECK(wait_for(*watch, id, false).reason == "eth0: no such interface");
        lab.n2.enter();
        run("ip link set guest0 netns " + lab.n1.path() + " name eth0");
        TwoNodes::address(lab.n1, 1);
        CHECK(comes_back());
    }
}

TEST_CASE("netmon knows an IPv6 address that cannot be used yet") {
    const TwoNodes lab;
    run("sysctl -qw net.ipv6.conf.eth0.accept_dad=1 net.ipv6.conf.eth0.dad_transmits=3");
    Result<Watch> watch = Watch::open({{PathId(0), "eth0", "2001:db8::7"}});
    REQUIRE(watch.has_value());
    CHECK(wait_for(*watch, PathId(0), false).reason == "2001:db8::7 is not on eth0");

    run("ip address add 2001:db8::7/64 dev eth0");
    CHECK(wait_for(*watch, PathId(0), false).reason ==
          "2001:db8::7 on eth0 is tentative, the kernel is checking for duplicates");
    CHECK(wait_for(*watch, PathId(0), true).reopen);
    CHECK(opened(lab.n1, "2001:db8::7").is_open());
}

TEST_CASE("netmon knows an IPv6 address that another host has") {
    const TwoNodes lab;
    Result<Watch> watch = Watch::open({{PathId(0), "eth0", "2001:db8::2"}});
    REQUIRE(watch.has_value());
    run("ip address add 2001:db8::2/64 dev eth0");
    std::string reason;
    while (reason != "2001:db8::2 on eth0 is in use by another host on that link") {
        reason = wait_for(*watch, PathId(0), false).reason;
    }
}

TEST_CASE("a port that leaves a bridge is no interface that vanished") {
    const TwoNodes lab;
    Result<Watch> watch = Watch::open({{PathId(0), "eth0", "192.0.2.1"}});
    REQUIRE(watch.has_value());
    CHECK(wait_for(*watch, PathId(0), true).reopen);
    run("ip link add br0 type bridge");
    run("ip link set eth0 master br0");
    run("ip link set eth0 nomaster");
    const Result<News> news = watch->read();
    REQUIRE(news.has_value());
    CHECK(news->complete);
    CHECK(news->changes.empty());
}

/// All that waits; changes in their order.
std::vector<Change> read_all(Watch& watch) {
    std::vector<Change> changes;
    for (bool more = true; more;) {
        const Result<News> news = watch.read();
        REQUIRE(news.has_value());
        changes.insert(changes.end(), news->changes.begin(), news->changes.end());
        more = !news->complete;
    }
    return changes;
}

TEST_CASE("lost notices end in one survey, and in the truth") {
    const TwoNodes lab;
    constexpr int small_bytes = 2048;
    Result<Watch> watch = Watch::open({{PathId(0), "eth0", "192.0.2.1"}}, small_bytes);
    REQUIRE(watch.has_value());
    CHECK(wait_for(*watch, PathId(0), true).reopen);
    CHECK_FALSE(watch->needs_survey());
    run("for i in $(seq 100); do echo link set eth0 alias is$i; done | ip -batch -");
    run("ip address del 192.0.2.1/24 dev eth0");

    CHECK(read_all(*watch).empty());
    REQUIRE(watch->needs_survey());
    watch->expect_survey();
    watch->learn(*netmon::survey());
    const std::vector<Change> changes = read_all(*watch);
    REQUIRE(changes.size() == 1);
    CHECK(changes[0].reason == "192.0.2.1 is not on eth0");
    CHECK_FALSE(watch->needs_survey());
}

TEST_CASE("a survey that is older than a notice does not undo it") {
    const TwoNodes lab;
    Result<Watch> watch = Watch::open({{PathId(0), "eth0", "192.0.2.1"}});
    REQUIRE(watch.has_value());
    CHECK(wait_for(*watch, PathId(0), true).reopen);
    watch->expect_survey();
    Result<netmon::Table> old = netmon::survey();
    REQUIRE(old.has_value());
    run("ip address del 192.0.2.1/24 dev eth0");
    CHECK(read_all(*watch).size() == 1);
    watch->learn(std::move(*old));
    CHECK(read_all(*watch).empty());
}

TEST_CASE("a path goes blind with the cable below it, whatever stands between") {
    const TwoNodes lab;
    run("ip address flush dev eth0");
    std::string interface;
    SUBCASE("a VLAN") {
        interface = "eth0.7";
        if (std::system("ip link add link eth0 name eth0.7 type vlan id 7 2>/dev/null") != 0) {
            MESSAGE("skipped: this kernel has no VLANs");
            return;
        }
    }
    SUBCASE("a macvlan") {
        interface = "mac0";
        run("ip link add link eth0 name mac0 type macvlan mode bridge");
    }
    SUBCASE("a bridge, which keeps its carrier for the sake of a guest") {
        interface = "br0";
        run("ip link add link eth0 name mac0 type macvlan mode bridge");
        run("ip link add br0 type bridge");
        run("ip link add guest0 type veth peer name guest0-far");
        for (const char* port : {"mac0", "guest0"})
            run(fmt::format("ip link set {0} master br0 && ip link set {0} up", port));
        run("ip link set guest0-far up");
    }
    run(fmt::format("ip link set {0} up && ip address add 192.0.2.1/24 dev {0}", interface));

    Result<Watch> watch = Watch::open({{PathId(0), "", "192.0.2.1"}});
    REQUIRE(watch.has_value());
    CHECK(wait_for(*watch, PathId(0), true).reopen);
    lab.n2.enter();
    run("ip link set eth0 down");
    CHECK(wait_for(*watch, PathId(0), false).reason ==
          fmt::format("eth0: no carrier; {} depends on it", interface));
    run("ip link set eth0 up");
    CHECK_FALSE(wait_for(*watch, PathId(0), true).reopen);
}

TEST_CASE("a survey knows kinds, MTUs and what stands on what") {
    const TwoNodes lab;
    run("ip link set eth0 mtu 9000");
    run("ip link add link eth0 name mac0 mtu 1400 type macvlan mode bridge");
    run("ip link add br0 type bridge");
    run("ip link set mac0 master br0");
    const Result<netmon::Table> table = netmon::survey();
    REQUIRE(table.has_value());
    const netmon::Link* cable = table->link("eth0");
    const netmon::Link* above = table->link("mac0");
    const netmon::Link* bridge = table->link("br0");
    REQUIRE((cable != nullptr && above != nullptr && bridge != nullptr));
    CHECK(cable->kind == "veth");
    CHECK(cable->lower == netmon::no_link);
    CHECK(cable->state == "up");
    CHECK(cable->mtu_bytes == 9000);
    CHECK(above->kind == "macvlan");
    CHECK(above->lower == cable->index);
    CHECK(above->master == bridge->index);
    CHECK(above->mtu_bytes == 1400);
    CHECK(bridge->kind == "bridge");
}

}  // namespace
}  // namespace inquest::probe

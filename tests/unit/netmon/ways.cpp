// By which link datagrams leave, and what is said of ways that are not what somebody thinks.
#include "netmon/ways.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::netmon::ways_test {
namespace {

constexpr LinkIndex eth0{2};
constexpr LinkIndex eth1{3};

struct Host {
    Host() {
        for (const auto& [index, name] : {std::pair{eth0, "eth0"}, {eth1, "eth1"}})
            table.put(Link{.index = index, .name = name, .admin = Admin::up});
        paths = {{"lan-a", table.link(eth0)}, {"lan-b", table.link(eth1)}};
    }

    std::string said_of(const std::vector<Way>& ways) const {
        std::string all;
        for (const Finding& finding : findings_of_ways(table, paths, ways)) {
            CHECK(finding.remedy.empty() == finding.is_path_down);
            all += finding.name + ": " + finding.what + "\n";
        }
        return all;
    }

    Table table;
    std::vector<PathOnLink> paths;
};

Way way(const char* path, const char* peer, LinkIndex by, const char* router = "") {
    return {.destination = {.path_name = path, .peer = peer}, .by = by, .router = router};
}

}  // namespace

TEST_SUITE("netmon.ways") {
    TEST_CASE("straight ways by each path's own link are no news") {
        CHECK(Host().said_of({way("lan-a", "n2", eth0), way("lan-b", "n2", eth1)}) == "");
    }

    TEST_CASE("two links in one network: all leaves by the first, and it is told once") {
        const std::string said =
            Host().said_of({way("lan-b", "n2", eth0), way("lan-b", "n3", eth0)});
        CHECK(said ==
              "lan-b: ledger traffic leaves by eth0 and not by eth1, on the way to n2 and n3\n");
    }

    TEST_CASE("a router in between is named") {
        CHECK(Host().said_of({way("lan-a", "n3", eth0, "192.0.2.254")}) ==
              "lan-a: router 192.0.2.254 is on the way to n3\n");
    }

    TEST_CASE("a route on which the neighbour does not answer is a warning") {
        Host host;
        Link cabled = *host.table.link(eth0);
        cabled.carrier = Carrier::good;
        host.table.put(cabled);
        host.paths = {{"mesh", host.table.link(eth0), true}};
        Way unanswered = way("mesh", "n2", eth0);
        unanswered.answer = Answer::none;
        CHECK(host.said_of({unanswered}) ==
              "mesh: no neighbour answers on eth0, on the way to n2\n");
    }

    TEST_CASE("routed paths with their addresses on lo share no cable") {
        Host host;
        host.table.put(Link{.index = LinkIndex{1}, .name = "lo"});
        const Link* const lo = host.table.link(LinkIndex{1});
        host.paths = {{"a", lo, true}, {"b", lo, true}};
        CHECK(findings(host.table, host.paths).empty());
    }

    TEST_CASE("where no way leads") {
        CHECK(Host().said_of({way("lan-a", "n3", no_link)}) == "lan-a: there is no route to n3\n");
    }

    TEST_CASE("a path that is on no link here says nothing") {
        CHECK(Host().said_of({way("lan-c", "n3", no_link)}) == "");
    }
}

}  // namespace inquest::netmon::ways_test

// The local side of a path in a full mesh, or in a fabric with its address on a dummy.
#include "netmon/routed.hpp"

#include "netmon/changes.hpp"
#include "tests/unit/netmon/drivers.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::netmon::routed_test {
namespace {

constexpr const char* own = "203.0.113.1";

Way way_to(const char* peer, int link) {
    return {.destination = {PathId(1), "mesh", peer, own, ""}, .by = LinkIndex(link)};
}

struct Fabric {
    Fabric() {
        add_link(table, ethernet_port(2, "eno1", "0000:02:00.0"), "192.0.2.1");
        add_link(table, ethernet_port(3, "ens18", "0000:03:00.0"));
        add_link(table, ethernet_port(4, "ens19", "0000:03:00.1"));
        add_link(table, virtual_link(5, "dummy_ceph", "dummy"), own);
    }

    void unplug(const char* name) {
        Link link = *table.link(name);
        link.carrier = Carrier::lost;
        table.put(link);
    }

    std::string reason() const { return judge_with_routes(table, wanted[1], ways).reason; }

    std::string warnings() const {
        std::vector<PathOnLink> paths{{"lan", table.link("eno1")}};
        for (const Link* link : routed_links(table, own, ways))
            paths.push_back({"mesh", link, true});
        std::string text;
        for (const auto& found : {findings(table, paths), findings_of_ways(table, paths, ways)}) {
            for (const Finding& finding : found) {
                if (finding.is_fault()) text += finding.what + ".";
            }
        }
        return text;
    }

    Table table;
    std::vector<Wanted> wanted{{PathId(0), "eno1", "192.0.2.1"}, {PathId(1), "", own}};
    std::vector<Way> ways{way_to("n2", 3), way_to("n3", 4)};
};

}  // namespace

TEST_SUITE("netmon.routed") {
    TEST_CASE_FIXTURE(Fabric, "the path is broken only when the last route is") {
        ways[0].router = "203.0.113.2";
        CHECK(warnings().empty());
        unplug("ens18");
        CHECK(reason().empty());
        CHECK(warnings() == "ens18: no carrier, on the way to n2.");
        ways[1].by = no_link;
        CHECK(reason() == "no peer can be reached (ens18: no carrier, no route)");
        ways.clear();
        CHECK_MESSAGE(reason().empty(), "a first node has no peers");
    }

    TEST_CASE_FIXTURE(Fabric, "the default route counts unless it belongs to another path") {
        ways[1].by = LinkIndex(2);
        drop_fallback_routes(table, wanted, ways);
        CHECK(warnings() == "both go over eno1: they fail together.");
        ways[0].is_default = ways[1].is_default = true;
        drop_fallback_routes(table, wanted, ways);
        CHECK(warnings() == "there is no route to n3.");
    }

    TEST_CASE_FIXTURE(Fabric, "an address that comes to a second link needs a new socket") {
        Changes changes(wanted);
        std::vector<Change> found;
        changes.judge(table, found);
        found.clear();
        table.put(Address{.link = LinkIndex(2), .text = "192.0.2.1", .prefix_bits = 32});
        changes.judge(table, found);
        CHECK(found.empty());
        table.put(Address{.link = LinkIndex(3), .text = "192.0.2.1", .prefix_bits = 24});
        changes.judge(table, found);
        REQUIRE(found.size() == 1);
        CHECK(found[0].reopen);
    }
}

}  // namespace inquest::netmon::routed_test

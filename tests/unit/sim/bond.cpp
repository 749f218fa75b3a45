// The rule for a bond in the simulated world: when it changes legs, and when it must not.
#include "tests/sim/judges/run.hpp"
#include "tests/sim/story/timeline_text.hpp"
#include "tests/unit/sim/timelines.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace inquest::sim::bond_test {
namespace {

const std::string bond_paths = " lan:udp:bond leg-a:l2:sw-a leg-b:l2:sw-b";
const std::string bond_lines = "\nbond lan leg-a leg-b\ntiming condemn_after 10s\n";
const std::string three = "topology 3" + bond_paths + bond_lines;

/// Runs the story under all judges. Returns the legs that n2 chose, each with its second.
std::string choices(const std::string& timeline) {
    const auto scenario = read(timeline);
    INFO(complaints(scenario));
    REQUIRE(scenario);
    const Outcome outcome = run(*scenario, Authentication::sampled);
    for (const Violation& violation : outcome.violations) FAIL_CHECK(violation.what);
    std::string all;
    for (const auto& [when, told] : outcome.told) {
        if (told.kind == Transition::Kind::leg && told.observer == "n2")
            all += fmt::format("{}@{} ", fact(told.facts, "leg"), (when - dawn) / 1s);
    }
    return all;
}

TEST_SUITE("sim.bond") {
    const std::string dead_leg = "2s recovery\n15s port-fault n2 leg-a deaf\n";

    TEST_CASE("a bond leaves a dead leg, and does not return after its repair") {
        CHECK(choices(three + dead_leg + "18s heal all\n35s end") == "eth2@16 ");
    }

    TEST_CASE("it leaves again when the kernel has returned to its dead primary leg") {
        CHECK(choices(three + dead_leg + "25s active-leg n2 leg-a\n30s end") == "eth2@16 eth2@26 ");
    }

    TEST_CASE("it goes back once from a change that did not help, and rests a minute") {
        CHECK(choices(three + dead_leg + "15s cut n2 <-> all lan\n90s end") ==
              "eth2@16 eth1@21 eth2@81 ");
    }

    TEST_CASE("two legs that fail in turn cannot make it flap") {
        std::string story = three + "2s recovery\n";
        for (int turn = 1; turn <= 6; ++turn)
            story += fmt::format("{}s port-fault n2 leg-{} deaf\n{}s heal all\n", 15 * turn,
                                 turn % 2 == 1 ? 'a' : 'b', 15 * turn + 3);
        CHECK(choices(story) == "eth2@16 eth1@31 eth2@46 ");
    }

    TEST_CASE("it waits until the spare leg has worked for ten seconds") {
        CHECK(choices(three + dead_leg + "8s unplug n2 leg-b\n12s plug n2 leg-b\n25s end") ==
              "eth2@22 ");
    }

    TEST_CASE("two nodes on each switch meet on the first one when the trunk fails") {
        CHECK(choices("topology 4" + bond_paths + bond_lines +
                      "0s active-leg n2 n4 leg-b\n2s recovery\n15s trunk-fault deaf\n30s expect "
                      "all alive") == "eth1@17 ");
    }

    TEST_CASE("only the node with the lossy leg leaves it, and all leave a lossy switch") {
        const auto legs = [](const std::string& fault) {
            return choices(three + "2s recovery\n15s " + fault + " lossy\n120s end");
        };
        for (const char* fault : {"port-fault n2 leg-a", "switch-fault sw-a"}) {
            const std::string chosen = legs(fault);
            CAPTURE(chosen);
            CHECK(chosen.starts_with("eth2@"));
            CHECK(std::ranges::count(chosen, '@') == 1);
        }
        CHECK(legs("port-fault n3 leg-a").empty());
        CHECK(legs("port-fault n2 leg-a leg-b").empty());
    }

    TEST_CASE("it needs no quorum") {
        CHECK(choices("topology 4" + bond_paths + bond_lines + dead_leg +
                      "8s power-off n3 n4\n25s end") == "eth2@16 ");
    }

    TEST_CASE("it stays in an observing cluster, without the setting, and when its peers die") {
        CHECK(choices(three + dead_leg + "5s disarm\n20s end").empty());
        CHECK(choices(three + "15s port-fault n2 leg-a deaf\n20s end").empty());
        CHECK(choices(three + "2s recovery\n15s power-off n1 n3\n20s end").empty());
    }

    TEST_CASE("a migration fails over a path that does not carry it") {
        for (const char* defect : {"lossy", "small-mtu"}) {
            CAPTURE(defect);
            CHECK(choices(three + "vms 1\n4s port-fault n2 leg-a " + defect +
                          "\n4s vm-move vm1 n2\n10s never vm1 running@n2")
                      .empty());
        }
    }

    TEST_CASE("the line `bond` is written as it is read, and takes only paths of its kinds") {
        CHECK(read(text(read(three).value())).value().bond ==
              Bond{PathId(0), {PathId(1), PathId(2)}});
        CHECK(wrong("bond lan-a lan-b ib").find("one udp path and two l2") != std::string::npos);
    }
}

}  // namespace
}  // namespace inquest::sim::bond_test

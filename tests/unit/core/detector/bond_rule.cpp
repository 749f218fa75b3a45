// When n1's bond changes legs. The three letters of a view are the paths over the bond, on eth0 and
// on eth1.
#include "heartbeat/core/detector/bond_rule.hpp"

#include "heartbeat/core/detector/quality.hpp"
#include "tests/unit/core/detector/views.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::test::bond_rule_test {
namespace {

struct Host {
    BondReading bond{.legs = {{"eth0", {PathId(1)}}, {"eth1", {PathId(2)}}},
                     .paths = {PathId(0)},
                     .active = "eth0",
                     .may_change = true};
    BondRule rule;
    Instant now = at(1s);
    FullSizeWatch probes{MemberId(1), Incarnation(1), Session(1)};
    std::map<std::pair<PathId, MemberId>, double> inbound;

    Host() { sees("fff").changes_in(11s); }

    Host& sees(const Views& views) {
        const auto loss = [&](PathId path, MemberId peer) { return inbound[{path, peer}]; };
        add_evidence(bond, {views.matrix(), views.roster(), probes, loss, Views::now});
        return *this;
    }
    Host& sees(std::string_view of_both) {
        return sees(Views(3, 3).says(1, 2, of_both).says(1, 3, of_both));
    }
    int changes_in(Duration time) {
        int changes = 0;
        for (const Instant end = now + time; now < end; now = now + 100ms) {
            if (const auto order = rule.step(bond, Timing{}, now)) {
                bond.active = order->leg;
                ++changes;
            }
        }
        return changes;
    }
};

/// The percentages that are lost over the bond, on eth0 and on eth1.
using Losses = std::array<std::uint8_t, 3>;

struct ProbingHost : Host {
    std::uint64_t pair = 0;

    ProbingHost() {
        std::vector<FullSizeWatch::Target> targets;
        for (const PathId path : {PathId(0), PathId(1), PathId(2)}) {
            for (const MemberId peer : {MemberId(2), MemberId(3)})
                targets.push_back({path, peer, 1500});
        }
        probes.set_targets(targets);
        loses({});
    }

    ProbingHost& loses(MemberId peer, Losses in, Losses out) {
        for (std::uint8_t path = 0; path < 3; ++path) {
            inbound[{PathId(path), peer}] = in.at(path) / 100.0;
            const SizeProbe::Row row{MemberId(1), FullSize::passes, false, out.at(path)};
            probes.heard({peer, PathId(path), {.pair = ++pair}, 1500, 1500, true, {row}}, now);
        }
        sees("fff");
        return *this;
    }
    ProbingHost& loses(Losses with_all) {
        return loses(MemberId(2), with_all, with_all).loses(MemberId(3), with_all, with_all);
    }
};

TEST_SUITE("core.bond_rule") {
    TEST_CASE("a bond leaves only a leg that keeps losing frames with every peer") {
        struct Row {
            const char* why;
            Losses from_n2, to_n2, from_n3, to_n3;
            int changes;
        };
        const Losses bad{20, 20, 0};
        const auto all = [](const char* why, Losses each, int changes) {
            return Row{why, each, each, each, each, changes};
        };
        const Row rows[] = {
            all("both directions", bad, 1),
            {"it receives badly", bad, {}, bad, {}, 1},
            {"it sends badly", {}, bad, {}, bad, 1},
            {"a peer's leg is lossy", bad, bad, {}, {}, 0},
            {"one peer sends badly, and one receives badly", bad, {}, {}, bad, 0},
            {"a peer's spare is lossy too", bad, bad, {20, 20, 20}, {20, 20, 20}, 1},
            {"its spare sends badly", bad, {0, 0, 3}, bad, {0, 0, 3}, 0},
            all("both legs", {20, 20, 20}, 0),
            all("only the peers' spare legs", {0, 20, 0}, 0),
            all("only IP", {20, 0, 0}, 0),
            all("just enough", {5, 5, 0}, 1),
            all("too little", {4, 4, 0}, 0),
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            ProbingHost host;
            host.loses(MemberId(2), row.from_n2, row.to_n2);
            host.loses(MemberId(3), row.from_n3, row.to_n3);
            CHECK(host.changes_in(16s) == 0);
            CHECK(host.changes_in(2s) == row.changes);
        }
    }

    TEST_CASE("an outage that is over is no loss") {
        for (const unsigned missed : {8U, 20U, 100U, 5000U}) {
            for (int before = 256; before < 384; before += 16) {
                ProbingHost host;
                LossMeter meter;
                for (int beat = 0; beat < before; ++beat) meter.heard(1);
                meter.heard(missed);
                int changes = 0;
                for (int beat = 0; beat < 800; ++beat) {
                    meter.heard(1);
                    host.bond.ip_loss = host.bond.legs[0].loss = meter.ratio();
                    changes += host.changes_in(100ms);
                }
                CHECK(changes == 0);
            }
        }
    }

    TEST_CASE("a change from a lossy leg stands only if it helps") {
        ProbingHost host;
        REQUIRE(host.loses({20, 20, 0}).changes_in(18s) == 1);
        SUBCASE("it helps") { CHECK(host.loses({0, 20, 0}).changes_in(10min) == 0); }
        SUBCASE("it helps in part") { CHECK(host.loses({8, 20, 0}).changes_in(10min) == 0); }
        SUBCASE("the loss follows the traffic") {
            CHECK(host.loses({20, 0, 20}).changes_in(45s) == 0);
            CHECK(host.changes_in(5s) == 1);
            CHECK(host.loses({20, 20, 0}).changes_in(1h) == 0);
            CHECK(host.bond.active == "eth0");
            CHECK(host.rule.has_tried_in_vain());
            host.loses({}).changes_in(1s);
            CHECK(host.loses({20, 20, 0}).changes_in(18s) == 1);
        }
        SUBCASE("it cuts the node off") {
            CHECK(host.sees("sff").changes_in(5s) == 1);
            CHECK(host.sees("fff").changes_in(20s) == 0);
            SUBCASE("it is not repeated") { CHECK(host.changes_in(1h) == 0); }
            SUBCASE("a dead leg is left at once") { CHECK(host.sees("ssf").changes_in(2s) == 1); }
        }
        SUBCASE("the new leg dies") {
            CHECK(host.changes_in(10s) == 0);
            CHECK(host.sees("sfs").changes_in(2s) == 1);
        }
        SUBCASE("the former leg dies") { CHECK(host.sees("fsf").changes_in(10min) == 0); }
        SUBCASE("the cluster is disarmed") {
            host.bond.may_change = false;
            CHECK(host.changes_in(10min) == 0);
        }
    }

    TEST_CASE("an observing node names a lossy leg until the loss has ended") {
        ProbingHost host;
        host.bond.may_change = false;
        CHECK(host.loses({20, 20, 0}).changes_in(1min) == 0);
        host.loses({3, 3, 0}).changes_in(1s);
        CHECK(host.rule.complaint() == "eth0 keeps losing frames");
        CHECK(host.rule.spare() == "eth1");
        host.loses({1, 1, 0}).changes_in(1s);
        CHECK(host.rule.fault() == BondFault::none);
    }

    TEST_CASE("a bond leaves only a leg that fails with every living peer") {
        struct Row {
            const char* why;
            Views views;
            int changes;
        };
        const auto three = [] { return Views(3, 3); };
        const Row rows[] = {
            {"it receives nothing", three().says(1, 2, "ssf").says(1, 3, "ssf"), 1},
            {"it sends nothing", three().says(2, 1, "ssf").says(3, 1, "ssf"), 1},
            {"it was dead at the start", three().says(1, 2, "uuf").says(1, 3, "uuf"), 1},
            {"one peer is enough", three().says(1, 2, "ssf").absent(3), 1},
            {"a peer's spare is dead too", three().says(1, 2, "ssf").says(1, 3, "sss"), 1},
            {"a witness has no legs", three().says(1, 2, "ssf").says(1, 3, "soo"), 1},
            {"a witness is reached", three().says(1, 2, "ssf").says(1, 3, "foo"), 0},
            {"a peer's leg is dead", three().says(1, 2, "ssf"), 0},
            {"IP works", three().says(1, 2, "fsf").says(1, 3, "fsf"), 0},
            {"beats are only late", three().says(1, 2, "llf").says(1, 3, "llf"), 0},
            {"a peer has stalled", three().says(2, 1, "ssf").says(3, 1, "ttt"), 0},
            {"the spare only receives", three().says(2, 1, "sss").says(3, 1, "sss"), 0},
            {"no peer lives", three().absent(2).absent(3), 0},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            Host host;
            CHECK(host.sees(row.views).changes_in(1s) == 0);
            CHECK(host.changes_in(100ms) == row.changes);
        }
    }

    TEST_CASE("a bond stays where the change has helped, also after the repair") {
        Host host;
        CHECK(host.sees("ssf").changes_in(2s) == 1);
        CHECK(host.sees("fsf").changes_in(1min) == 0);
        CHECK(host.sees("fff").changes_in(1min) == 0);
        CHECK(host.bond.active == "eth1");
    }

    TEST_CASE("a spare leg needs ten seconds without a failure, and a stall is none") {
        Host host;
        host.sees("ffs").changes_in(100ms);
        CHECK(host.sees("ssf").changes_in(5s) == 0);
        CHECK(host.sees("ttt").changes_in(1s) == 0);
        CHECK(host.sees("ssf").changes_in(4s) == 0);
        CHECK(host.changes_in(100ms) == 1);
    }

    TEST_CASE("a change that does not help is undone, and the second one waits for the peers") {
        Host host;
        CHECK(host.sees("ssf").changes_in(6s) == 1);
        CHECK(host.changes_in(100ms) == 1);
        CHECK(host.bond.active == "eth0");
        CHECK(host.rule.has_tried_in_vain());
        CHECK(host.changes_in(59s) == 0);
        CHECK(host.changes_in(2s) == 1);
        CHECK(host.changes_in(5min) == 0);
        CHECK(host.rule.fault() == BondFault::no_trunk);
        CHECK(host.sees("sff").changes_in(11s) == 1);
    }

    TEST_CASE("the kernel's returns to a dead primary leg are mended each time") {
        Host host;
        for (int i = 0; i < 10; ++i) {
            host.bond.active = "eth0";
            CHECK(host.sees("ssf").changes_in(1100ms) == 1);
            CHECK(host.sees("fsf").changes_in(i % 2 == 0 ? 2s : 8s) == 0);
        }
    }

    TEST_CASE("a primary leg is left again while it is bad, and kept once it is repaired") {
        ProbingHost host;
        for (int i = 0; i < 5; ++i) {
            host.bond.active = "eth0";
            CHECK(host.loses({20, 20, 0}).changes_in(18s) == 1);
            CHECK(host.loses({0, 20, 0}).changes_in(i % 2 == 0 ? 2s : 30s) == 0);
        }
        CHECK(host.loses({}).changes_in(10min) == 0);
        CHECK(host.bond.active == "eth1");
        host.bond.active = "eth0";
        CHECK(host.changes_in(10min) == 0);
    }

    TEST_CASE("a change is judged only after the kernel has answered") {
        Host host;
        CHECK(host.sees("ssf").changes_in(2s) == 1);
        host.bond.is_changing = true;
        CHECK(host.changes_in(1min) == 0);
        host.bond.is_changing = false;
        CHECK(host.changes_in(4s) == 0);
        CHECK(host.changes_in(2s) == 1);
    }

    TEST_CASE("a fault that follows the active leg does not make the bond flap") {
        Host host;
        int changes = 0;
        for (int i = 0; i < 40; ++i) {
            changes += host.sees(host.bond.active == "eth0" ? "ssf" : "sfs").changes_in(2s);
            changes += host.sees("fff").changes_in(13s);
        }
        CHECK(changes == 6);
    }

    TEST_CASE("lost full-size frames count only beside a spare that carries them") {
        for (const Passage spare : {Passage::unknown, Passage::fails, Passage::works}) {
            Host host;
            host.bond.legs[0].full_size = Passage::fails;
            host.bond.legs[1].full_size = spare;
            CHECK(host.changes_in(2min) == (spare == Passage::works ? 1 : 0));
        }
    }

    TEST_CASE("without the trunk the nodes meet on the first leg") {
        Host first;
        CHECK(first.sees("sff").changes_in(1min) == 0);
        CHECK(first.rule.fault() == BondFault::no_trunk);

        Host host;
        host.bond.active = "eth1";
        CHECK(host.sees(Views(4, 3).says(1, 3, "sff").says(1, 4, "sff")).changes_in(2s) == 0);
        CHECK(host.changes_in(100ms) == 1);
        SUBCASE("it helps") { CHECK(host.sees("fff").changes_in(5min) == 0); }
        SUBCASE("a vain attempt does not delay the cure of a dead leg") {
            CHECK(host.changes_in(6s) == 1);
            CHECK(host.sees("sfs").changes_in(2s) == 1);
        }
        SUBCASE("it was a firewall") { CHECK(host.changes_in(5min) == 1); }
        SUBCASE("it was a firewall, and the kernel is slow to go back") {
            CHECK(host.changes_in(5s) == 1);
            host.bond.active = "eth0";
            host.bond.is_changing = true;
            CHECK(host.changes_in(200ms) == 0);
            host.bond.active = "eth1";
            host.bond.is_changing = false;
            CHECK(host.changes_in(5min) == 0);
        }
    }

    TEST_CASE("a change is not judged at the moment when the peers come back") {
        Host host;
        CHECK(host.sees("ssf").changes_in(2s) == 1);
        CHECK(host.sees(Views(3, 3).absent(2).absent(3)).changes_in(10s) == 0);
        CHECK(host.sees("ssf").changes_in(1s) == 0);
        CHECK(host.sees("fsf").changes_in(1min) == 0);
    }

    TEST_CASE("the return of a dead leg is reported once, if the bond has left it") {
        for (const bool may_change : {true, false}) {
            Host host;
            host.bond.may_change = may_change;
            host.sees("ssf").changes_in(2s);
            CHECK_FALSE(host.rule.has_dead_leg_returned());
            host.sees("fff").changes_in(100ms);
            CHECK(host.rule.has_dead_leg_returned() == may_change);
            host.changes_in(100ms);
            CHECK_FALSE(host.rule.has_dead_leg_returned());
        }
    }

    TEST_CASE("an observing node names the fault and the spare") {
        Host host;
        host.bond.may_change = false;
        CHECK(host.sees("ssf").changes_in(1min) == 0);
        CHECK(host.rule.complaint() == "eth0 carries no traffic");
        CHECK(host.rule.spare() == "eth1");
    }
}

}  // namespace
}  // namespace inquest::test::bond_rule_test

// What raises and ends the warning of a path that is getting worse, and what must not.
#include "heartbeat/daemon/network/path_health.hpp"

#include "heartbeat/daemon/network/beat_loss.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace inquest::daemon::path_health_test {
namespace {

using Lines = std::vector<std::string>;

/// What one interval brings from n2, and on the port.
struct Interval {
    BeatCounts beats{100, 0, 0};
    std::uint64_t errors = 0;
    std::uint64_t speed = 1000;
    bool up = true;
    bool is_counter_full = false;
    FullSize full_size = FullSize::passes;
};
constexpr BeatCounts silence{};

/// One path over eth0 to n2.
struct Host {
    PathHealth health;
    BeatCounts totals;
    std::uint64_t errors = 5000;
    Instant now{};
    std::vector<HealthSample::Peer> silent_peers;

    Host() { CHECK(run(20, {}).empty()); }

    Lines run(int intervals, const Interval& each) {
        Lines lines;
        for (int i = 0; i < intervals; ++i) {
            totals = {totals.received + each.beats.received, totals.lost + each.beats.lost,
                      totals.gaps + each.beats.gaps};
            errors += each.errors;
            now += PathHealth::interval;
            HealthSample sample;
            sample.paths["lan"] = silent_peers;
            sample.paths["lan"].push_back(
                {"n2", totals, {"bond0", "eth0"}, false, each.full_size, 9000});
            sample.ports.push_back({.name = "eth0",
                                    .up = each.up,
                                    .megabits_per_second = each.speed,
                                    .errors = errors,
                                    .is_counter_full = each.is_counter_full});
            for (const PathHealth::Change& change : health.update(sample, now))
                lines.push_back((change.raised ? "+ " : "- ") + change.reason);
        }
        return lines;
    }
};

}  // namespace

TEST_CASE("path health: lost full-size frames warn, unless a bond has mended that") {
    Host host;
    CHECK(host.run(1, {.full_size = FullSize::lost}).empty());
    CHECK(host.run(1, {}).empty());
    CHECK(host.run(2, {.full_size = FullSize::lost}) ==
          Lines{"+ lan drops packets of the full MTU (9000 bytes) to or from n2"});
    SUBCASE("a repair") {
        CHECK(host.run(1, {}) == Lines{"- lan carries packets of the full MTU again"});
    }
    SUBCASE("a dead peer is no repair") {
        CHECK(host.run(1, {.beats = silence, .full_size = FullSize::unknown}) ==
              Lines{"- the MTU of lan to n2 cannot be tested now"});
    }
}

TEST_CASE("path health: only short gaps within one run of the sender are loss") {
    BeatLoss loss;
    Beat beat{.sender = MemberId(2), .sequence = Sequence(6), .paths = 2};
    loss.count(beat);
    std::uint64_t missing = 3;
    std::uint64_t expect = 0;
    SUBCASE("no gap") { missing = 0; }
    SUBCASE("the longest gap") { expect = missing = BeatLoss::gap_max; }
    SUBCASE("an outage") { missing = BeatLoss::gap_max + 1; }
    SUBCASE("a reboot") { ++beat.incarnation.value; }
    SUBCASE("a restart") { ++beat.session.value; }
    SUBCASE("another configuration") { ++beat.config_hash; }
    SUBCASE("the keeper") { beat.restarting = true; }
    SUBCASE("a stalled sender") { beat.stalled = true; }
    SUBCASE("a relayed heartbeat") { beat.via = MemberId(3); }
    SUBCASE("an overrun here") { loss.excuse(beat.path); }
    SUBCASE("an overrun of another path") {
        loss.excuse(PathId(1));
        expect = missing;
    }
    beat.sequence.value += 2 * (missing + 1);
    loss.count(beat);
    CHECK(loss.counts(beat.path, beat.sender).lost == expect);
}

TEST_CASE("path health: steady loss raises one warning") {
    Host host;
    CHECK(host.run(2, {.beats = {80, 20, 15}}).empty());
    CHECK(host.run(9, {.beats = {80, 20, 15}}) ==
          Lines{"+ lan loses 5.0 % of the heartbeats from n2"});
    SUBCASE("it ends well below the level that raised it") {
        CHECK(host.run(30, {.beats = {99, 1, 1}}).empty());
        CHECK(host.run(12, {}) == Lines{"- the loss on lan is below 0.5 % again"});
    }
    SUBCASE("a path that fails has not recovered") {
        CHECK(host.run(12, {.beats = silence}) == Lines{"- lan now carries no heartbeats from n2"});
    }
    SUBCASE("the path is switched off") { CHECK(host.health.update({}, host.now).size() == 1); }
    CHECK(host.health.warnings().empty());
}

TEST_CASE("path health: harmless events raise nothing") {
    Host host;
    SUBCASE("slight loss") { CHECK(host.run(50, {.beats = {99, 1, 1}}).empty()); }
    SUBCASE("a few bond failovers") { CHECK(host.run(7, {.beats = {92, 8, 1}}).empty()); }
    SUBCASE("nine errors") { CHECK(host.run(9, {.errors = 1}).empty()); }
    SUBCASE("a plug is pulled and put back") {
        CHECK(host.run(1, {.errors = 400}).empty());
        CHECK(host.run(5, {.beats = silence, .errors = 9, .speed = 10, .up = false}).empty());
        CHECK(host.run(2, {.errors = 400}).empty());
    }
    SUBCASE("a directly cabled peer is off") {
        CHECK(host.run(30, {.beats = silence, .errors = 9, .speed = 10}).empty());
        CHECK(host.run(1, {.speed = 10}).empty());
    }
    SUBCASE("counters are reset") {
        CHECK(host.run(2, {.errors = 50}).empty());
        host.errors = 0;
        host.totals = {};
    }
    CHECK(host.run(40, {}).empty());
}

TEST_CASE("path health: errors warn until five minutes pass without one") {
    Host host;
    CHECK(host.run(3, {.errors = 4}) ==
          Lines{"+ eth0 counted 12 CRC errors in the last 5 minutes"});
    CHECK(host.run(29, {}).empty());
    CHECK(host.run(1, {}) == Lines{"- eth0 counted no errors in the last 5 minutes"});
}

TEST_CASE("path health: a port's best speed outlasts an outage") {
    Host host;
    const Lines slow{"+ eth0 runs at 100 Mb/s, down from 1 Gb/s"};
    CHECK(host.run(2, {.speed = 100}).empty());
    CHECK(host.run(500, {.speed = 100}) == slow);
    CHECK(host.run(1, {.speed = 0, .up = false}) == Lines{"- eth0 is down"});
    CHECK(host.run(3, {.speed = 100}) == slow);
    CHECK(host.run(1, {}) == Lines{"- eth0 runs at 1 Gb/s again"});
}

TEST_CASE("path health: in a mesh, a slow port may lead to the peer that is off") {
    Host host;
    host.silent_peers.push_back({.name = "n3", .is_in_mesh = true});
    CHECK(host.run(30, {.speed = 10}).empty());
    host.silent_peers.back().is_in_mesh = false;
    CHECK(host.run(3, {.speed = 10}) == Lines{"+ eth0 runs at 10 Mb/s, down from 1 Gb/s"});
}

TEST_CASE("path health: an InfiniBand port counts damaged symbols and packets, not congestion") {
    const netmon::PortReading reading = netmon::infiniband_reading(
        {.device = "mlx4_0",
         .port = 1,
         .state = "ACTIVE",
         .rate = "2.5 Gb/sec (1X SDR)",
         .faults = {{"symbol_error", 7}, {"port_rcv_errors", 2}, {"port_xmit_discards", 90}}});
    CHECK(reading.megabits_per_second.value_or(0) == 2500);
    CHECK(reading.errors.value_or(0) == 9);
}

TEST_CASE("path health: a full error counter warns until it is reset") {
    for (const char* counter : {"symbol_error", "port_rcv_errors"}) {
        CHECK(netmon::infiniband_reading({.faults = {{counter, 65535}}}).is_counter_full);
        CHECK_FALSE(netmon::infiniband_reading({.faults = {{counter, 65534}}}).is_counter_full);
    }
    Host host;
    SUBCASE("it keeps the warning") { CHECK(host.run(3, {.errors = 9000}).size() == 1); }
    SUBCASE("it raises the warning") { CHECK(host.run(1, {.is_counter_full = true}).size() == 1); }
    CHECK(host.run(60, {.is_counter_full = true}).empty());
    REQUIRE(host.health.warnings().size() == 1);
    CHECK(host.health.warnings().front().remedy.ends_with("`perfquery -R`"));
    host.errors = 0;
    CHECK(host.run(1, {}).size() == 1);
    CHECK(host.health.warnings().empty());
}

}  // namespace inquest::daemon::path_health_test

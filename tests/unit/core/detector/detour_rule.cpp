// When n1 sends its traffic for n2 over another path. The letters of a view are the paths lan-a,
// lan-b and lan-c.
#include "heartbeat/core/detector/detour_rule.hpp"

#include "tests/unit/core/detector/views.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::test::detour_rule_test {
namespace {

constexpr Duration tick = 50ms;
constexpr MemberId n2(2);
constexpr PathId lan_a(0);
constexpr PathId lan_b(1);
constexpr PathId lan_c(2);

struct Host {
    ClusterConfig cluster = cluster_config(2, 3);
    std::vector<DetourPath> paths{3};
    FullSizeWatch sizes{MemberId(1), Incarnation(1), Session(1)};
    Passage traffic = Passage::works;
    bool is_armed = true;
    std::string here = "fff";
    std::string there = "fff";  ///< empty: n2 is not heard at all
    DetourRule rule;
    Instant now = at(100s);
    std::vector<DetourChange> changes;

    Host() { cluster.recovery = RecoveryPolicy{.detour_over = {"lan-a", "lan-b", "lan-c"}}; }

    Host& sees(std::string_view own, std::string_view of_peer) {
        here = own;
        there = of_peer;
        return *this;
    }
    Host& sees(std::string_view both) { return sees(both, both); }

    /// The probes of n2 say what becomes of this node's full-size frames.
    void probe(PathId path, FullSize state) {
        sizes.set_targets({{lan_a, n2, 1500}, {lan_b, n2, 1500}, {lan_c, n2, 1500}});
        const auto pair = static_cast<std::uint64_t>(now.time_since_epoch() / tick);
        sizes.heard({n2,
                     path,
                     {Incarnation(1), Session(1), pair},
                     1500,
                     1500,
                     true,
                     {{MemberId(1), state}}},
                    now);
    }

    /// The path that carries the traffic of lan-a after that time.
    std::string after(Duration time) {
        Views views(cluster);
        views.says(1, 2, here).says(2, 1, there);
        if (there.empty()) views.absent(2);
        // The views stay current until the end.
        const Matrix matrix = views.matrix(now + time);
        const auto passes = [this](PathId, MemberId) { return traffic; };
        for (const Instant end = now + time; now < end; now += tick) {
            for (const DetourChange& change : rule.step(
                     {cluster, views.roster(), matrix, paths, passes, is_armed, now, &sizes})) {
                if (change.path == lan_a) changes.push_back(change);
            }
        }
        for (const Detour& detour : rule.detours()) {
            if (detour.path == lan_a) return cluster.paths[detour.over.value].name;
        }
        return "none";
    }

    /// The traffic takes lan-b for exactly that much longer.
    void keeps_detour_for(Duration time) {
        CHECK(after(time) == "lan-b");
        CHECK(after(tick) == "none");
    }
    void begins_detour_in(Duration time) {
        CHECK(after(time) == "none");
        CHECK(after(tick) == "lan-b");
    }
    void fence_by(std::size_t member, const char* agent, FenceProof proves) {
        cluster.devices = {{.name = "device", .agent = agent, .proves = proves}};
        cluster.members[member].fence.levels = {{FenceMethod{.device = "device"}}};
    }
};

Host on_detour() {
    Host host;
    host.cluster.recovery->detour_over = {"lan-a", "lan-b"};
    host.sees("sff").begins_detour_in(500ms);
    return host;
}

}  // namespace

TEST_CASE("detour: it begins after half a second, whichever direction has failed") {
    for (const auto& [here, there] :
         {std::pair{"sff", "sff"}, {"bff", "sff"}, {"sff", "fff"}, {"fff", "sff"}}) {
        Host host;
        host.sees(here, there).begins_detour_in(500ms);
        REQUIRE(host.changes.size() == 1);
        CHECK(host.changes[0].reason == "lan-a has failed");
        CHECK(host.rule.detours() == std::vector<Detour>{{n2, lan_a, lan_b}});
    }
}

TEST_CASE("detour: a path that is not heard yet gets one only if its traffic fails too") {
    for (const auto& [here, there] : {std::pair{"uff", "fff"}, {"sff", "uff"}}) {
        CHECK(Host().sees(here, there).after(1min) == "none");
        Host host;
        host.traffic = Passage::fails;
        host.sees(here, there).begins_detour_in(2s);
    }
}

TEST_CASE("detour: each of two networks stands in for the other") {
    Host host;
    host.sees("fsf").after(1s);
    CHECK(host.rule.detours() == std::vector<Detour>{{n2, lan_b, lan_a}});
}

TEST_CASE("detour: a stand-in works both ways, has another fate, and is allowed") {
    CHECK(Host().sees("sff", "ssf").after(1s) == "lan-c");
    CHECK(Host().sees("ssf", "sfs").after(1min) == "none");
    Host same_fate;
    same_fate.cluster.paths[1].fate = "sw-a";
    Host unnamed;
    unnamed.cluster.recovery->detour_over = {"lan-c"};
    Host without_ip;
    without_ip.cluster.paths[1].kind = PathKind::l2;
    Host filtered;
    filtered.paths[1].may_carry = false;
    for (Host* host : {&same_fate, &unnamed, &without_ip, &filtered})
        CHECK(host->sees("sff").after(1s) == "lan-c");
    Host routed;
    routed.paths[0].may_be_replaced = false;
    CHECK(routed.sees("sff").after(1min) == "none");
}

TEST_CASE("detour: a bond with a leg that works goes first") {
    for (const bool has_leg : {true, false}) {
        Host host;
        host.cluster.paths[2].kind = PathKind::l2;
        host.paths[0].legs = {lan_c};
        host.sees(has_leg ? "sff" : "sfs").begins_detour_in(has_leg ? 2s : 500ms);
    }
}

TEST_CASE("detour: a short gap or a stall begins none") {
    Host host;
    for (int i = 0; i < 20; ++i) {
        host.sees("sff").after(450ms);
        host.sees("lff").after(tick);
    }
    host.sees("sff").after(tick);
    host.sees("vff", "fff").after(5s);
    host.sees("fff", "ttt").after(5s);
    CHECK(host.changes.empty());
}

TEST_CASE("detour: a peer that dies or boots gets none, also with slow heartbeats") {
    for (const Duration interval : {100ms, 1000ms}) {
        Host host;
        host.cluster.timing.beat_interval = interval;
        host.sees("sff", "fff").after(interval);
        host.sees("sss", "").after(1min);
        host.sees("sfs", "uuu").after(interval);
        host.sees("sff", "uff").after(interval);
        host.sees("fff").after(1min);
        CHECK(host.changes.empty());
    }
}

TEST_CASE("detour: a path that flaps keeps it") {
    Host host = on_detour();
    for (int i = 0; i < 10; ++i) {
        host.sees("fff").after(29s);
        host.sees("sff").after(1s);
    }
    CHECK(host.changes.size() == 1);
}

TEST_CASE("detour: it ends after 30 s of health, and each relapse doubles that") {
    Host host = on_detour();
    for (const Duration hold : {30s, 60s, 120s, 240s, 480s, 480s}) {
        host.sees("fff").keeps_detour_for(hold);
        CHECK(host.changes.back().reason == "lan-a works again");
        host.sees("sff").begins_detour_in(500ms);
    }
    host.sees("fff").after(19min);
    host.sees("sff").begins_detour_in(500ms);
    host.sees("fff").keeps_detour_for(30s);
}

TEST_CASE("detour: one that carries nothing goes, and later ones outlast the peer's pause") {
    Host host = on_detour();
    host.traffic = Passage::fails;
    for (const Duration trial : {10s, 20s, 40s}) {
        host.keeps_detour_for(trial);
        CHECK(host.changes.back().reason == "no traffic has passed over lan-b");
        CHECK(host.rule.has_tried_in_vain(n2, lan_a));
        host.begins_detour_in(15s - tick);
    }
    host.traffic = Passage::works;
    CHECK(host.after(5min) == "lan-b");
    CHECK_FALSE(host.rule.has_tried_in_vain(n2, lan_a));
}

TEST_CASE("detour: ends that try at different times meet within 26 s") {
    for (Duration lead = 1s; lead < 2min; lead += 1s) {
        Host early = on_detour();
        early.traffic = Passage::fails;
        early.after(lead);
        Host late = on_detour();
        late.traffic = Passage::fails;
        bool have_met = false;
        for (Duration time = 0s; time < 26s && !have_met; time += 1s) {
            const bool is_early_ready = early.after(1s) == "lan-b";
            have_met = late.after(1s) == "lan-b" && is_early_ready;
        }
        CHECK(have_met);
    }
}

TEST_CASE("detour: disarming forgets that one was in vain") {
    Host host = on_detour();
    host.traffic = Passage::fails;
    host.keeps_detour_for(10s);
    host.is_armed = false;
    host.after(tick);
    CHECK_FALSE(host.rule.has_tried_in_vain(n2, lan_a));
}

TEST_CASE("detour: one that has broken working traffic waits until that fails") {
    Host host = on_detour();
    host.traffic = Passage::fails;
    host.keeps_detour_for(10s);
    host.traffic = Passage::works;
    host.after(10min);
    CHECK(host.changes.size() == 2);
    host.traffic = Passage::fails;
    host.begins_detour_in(15s - tick);
}

TEST_CASE("detour: where either end's route breaks working traffic, both give up") {
    for (Duration lead = 0s; lead < 1min; lead += 1s) {
        Host early;
        Host late;
        early.sees("sff");
        for (Duration time = 0s; time < 3min; time += 1s) {
            if (time == lead) late.sees("sff");
            const bool is_direct = early.rule.detours().empty() && late.rule.detours().empty();
            for (Host* host : {&early, &late}) {
                host->traffic = is_direct ? Passage::works : Passage::fails;
                host->after(1s);
            }
        }
        CHECK(early.changes.size() == 2);
        CHECK(late.changes.size() == 2);
    }
}

TEST_CASE("detour: after one that has carried nothing, the next path is tried") {
    Host host;
    host.traffic = Passage::fails;
    CHECK(host.sees("sff").after(1s) == "lan-b");
    CHECK(host.after(30s) == "lan-c");
}

TEST_CASE("detour: when the stand-in fails, the traffic takes what is left") {
    Host host = on_detour();
    host.traffic = Passage::fails;
    SUBCASE("a third path") {
        host.cluster.recovery->detour_over.emplace_back("lan-c");
        CHECK(host.sees("ssf").after(600ms) == "lan-c");
    }
    SUBCASE("the path itself, although it has only just returned") {
        host.sees("fsf").keeps_detour_for(500ms);
    }
    SUBCASE("the path itself, although it is switched off") {
        host.traffic = Passage::unknown;
        host.sees("osf").keeps_detour_for(10s);
    }
    SUBCASE("nothing") {
        host.sees("ssf").keeps_detour_for(10s);
        CHECK_FALSE(host.rule.has_tried_in_vain(n2, lan_a));
    }
}

TEST_CASE("detour: a congested stand-in keeps the traffic") {
    Host host = on_detour();
    host.cluster.recovery->detour_over.emplace_back("lan-c");
    CHECK(host.sees("ssf").after(5min) == "lan-b");
    CHECK(host.changes.size() == 1);
}

TEST_CASE("detour: it stays while the peer's daemon is stopped") {
    Host host = on_detour();
    host.traffic = Passage::fails;
    host.sees("sss", "").after(5min);
    host.sees("sff").after(5s);
    CHECK(host.changes.size() == 1);
}

TEST_CASE("detour: a path that loses full-size frames gets a stand-in that carries them") {
    Host host;
    host.probe(lan_a, FullSize::lost);
    CHECK(host.after(5s) == "none");
    host.probe(lan_b, FullSize::passes);
    host.begins_detour_in(500ms);
    CHECK(host.changes.back().reason == "lan-a loses full-size frames");
    CHECK(host.after(5min) == "lan-b");
    SUBCASE("until the repair") {
        host.probe(lan_a, FullSize::passes);
        host.keeps_detour_for(30s);
    }
    SUBCASE("until the stand-in dies") {
        host.traffic = Passage::fails;
        host.sees("fsf").keeps_detour_for(500ms);
    }
}

TEST_CASE("detour: a stand-in that loses full-size frames is the last resort") {
    Host host;
    SUBCASE("from the start") {
        host.probe(lan_b, FullSize::lost);
        CHECK(host.sees("sff").after(1s) == "lan-c");
    }
    SUBCASE("later") {
        host.sees("sff").begins_detour_in(500ms);
        host.probe(lan_b, FullSize::lost);
        host.probe(lan_c, FullSize::passes);
        CHECK(host.after(tick) == "lan-c");
    }
    SUBCASE("without another") {
        host.probe(lan_b, FullSize::lost);
        CHECK(host.sees("sfs").after(1s) == "lan-b");
    }
}

TEST_CASE("detour: disarming ends it at once, and so does an empty detour_over") {
    Host disarmed = on_detour();
    disarmed.is_armed = false;
    Host unset = on_detour();
    unset.cluster.recovery->detour_over.clear();
    for (Host* host : {&disarmed, &unset}) {
        CHECK(host->after(tick) == "none");
        host->after(1min);
        CHECK(host->changes.size() == 2);
    }
    CHECK(disarmed.changes.back().reason == "the cluster only observes");
}

TEST_CASE("detour: a restarted daemon keeps the routes of members until their path is well") {
    Host host;
    host.rule.adopt({n2, lan_a, lan_b});
    host.rule.adopt({MemberId(9), lan_a, lan_b});
    host.traffic = Passage::fails;
    host.sees("uuu", "").after(1s);
    host.traffic = Passage::works;
    host.sees("uff", "sff").after(1min);
    CHECK(host.changes.empty());
    CHECK(host.rule.detours() == std::vector<Detour>{{n2, lan_a, lan_b}});
    host.sees("fff").keeps_detour_for(30s);
}

TEST_CASE("detour: none leads from or to a node that a switch port may fence") {
    for (const std::size_t member : {0U, 1U}) {
        for (const char* agent : {"fence_ifmib", "fence_unheard_of"}) {
            Host host = on_detour();
            host.fence_by(member, agent, FenceProof::storage);
            CHECK(host.after(tick) == "none");
            CHECK(host.after(1min) == "none");
        }
        Host host = on_detour();
        host.fence_by(member, "fence_ceph", FenceProof::storage);
        CHECK(host.after(1s) == "lan-b");
        host.fence_by(member, "fence_unheard_of", FenceProof::power);
        CHECK(host.after(1s) == "lan-b");
    }
}

}  // namespace inquest::test::detour_rule_test

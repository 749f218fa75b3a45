#include "heartbeat/guests/port_evidence.hpp"

#include "heartbeat/guests/service_report.hpp"
#include "tests/unit/core/detector/views.hpp"

#include <doctest/doctest.h>

namespace inquest::guests::port_evidence_test {
namespace {

using namespace std::chrono_literals;
using State = Uplink::State;

struct Port {
    PortEvidence::Suspect suspect{"lan", "eth0"};
    PortEvidence evidence;
    Uplinks uplinks;
    Instant now = at(100s);

    Uplink after(int seconds, const PortTraffic& traffic) {
        for (int i = 0; i < seconds; ++i) {
            now += 1s;
            uplinks.update({{"br0", evidence.judge(suspect, traffic, now)}, {"br1", {State::good}}},
                           now);
        }
        return uplinks.of({{}, "br0"});
    }
};

constexpr PortTraffic quiet{.is_listening = true, .has_asked = true};
constexpr PortTraffic busy{.is_listening = true, .has_frames = true, .has_asked = true};

TEST_CASE("silent path: a third node shows that the fault is this node's") {
    using test::Views;
    const auto silence = [](const Views& views) {
        return own_silence(0, views.matrix(), views.roster(), Views::now);
    };
    CHECK(silence(Views(3, 2).says(1, 2, "sf").says(1, 3, "sf")) == OwnSilence::deaf);
    CHECK(silence(Views(3, 2).says(2, 1, "sf").says(3, 1, "sf")) == OwnSilence::mute);
    CHECK(silence(Views(3, 2).says(1, 2, "sf")) == OwnSilence::none);
    CHECK(silence(Views(3, 2).says(1, 2, "tf").says(1, 3, "tf")) == OwnSilence::none);
    CHECK(silence(Views(3, 2).says(1, 2, "sf").says(1, 3, "ss").absent(3)) == OwnSilence::unclear);
    SUBCASE("after a start, the peers are heard on the other path only") {
        CHECK(silence(Views(3, 2).says(1, 2, "uf").says(1, 3, "uf")) == OwnSilence::deaf);
        CHECK(silence(Views(3, 2).says(2, 1, "uf").says(3, 1, "uf")) == OwnSilence::mute);
    }
    SUBCASE("another node has the same fault") {
        Views views(4, 2);
        for (const int peer : {2, 3, 4}) views.says(1, peer, "sf");
        for (const int peer : {1, 3, 4}) views.says(2, peer, "sf");
        CHECK(silence(views) == OwnSilence::deaf);
    }
}

TEST_CASE("silent path: the uplink is lost while no frame arrives") {
    Port port;
    CHECK(port.after(60, {}).state == State::unknown);
    CHECK(port.after(6, quiet).why == "lan is silent, and eth0 receives nothing");
    CHECK(port.after(1, busy).state == State::unknown);
    CHECK(port.after(34, quiet).state == State::unknown);
    CHECK(port.after(1, quiet).is_closed);
}

TEST_CASE("silent path: ARP tells a firewall from a card that sends nothing") {
    PortTraffic traffic = busy;
    CHECK(Port().after(60, traffic).state == State::unknown);
    traffic.hears_peers = true;
    CHECK(Port().after(6, traffic).why == "lan is silent, and eth0 sends nothing");
    traffic.has_answer = true;
    CHECK(Port().after(60, traffic).state == State::good);
    traffic.has_answer = traffic.has_asked = false;
    CHECK(Port().after(60, traffic).state == State::unknown);
}

TEST_CASE("silent path: a bond has time to change its leg") {
    Port port;
    port.suspect.is_bond = true;
    for (int second = 0; second < 20; ++second) {
        CHECK(port.after(1, quiet).state == State::unknown);
        CHECK(port.uplinks.is_failing({{}, "br0"}));
    }
    CHECK(port.after(1, quiet).state == State::lost);
}

TEST_CASE("silent path: a guest with a second card is not restarted") {
    Port port;
    port.after(6, quiet);
    const auto may_restart = [&](const std::vector<wire::GuestLink>& links) {
        wire::Preflight preflight;
        preflight.links = links;
        wire::DesiredState desired;
        desired.vms.emplace_back().move.request.cause = MoveCause::network;
        mark_lost_uplinks(preflight, port.uplinks, desired);
        return !desired.vms[0].move.request.is_live_only;
    };
    CHECK(may_restart({{{}, "br0", 0, true}}));
    CHECK_FALSE(may_restart({{{}, "br0", 0, false}}));
    CHECK_FALSE(may_restart({{{}, "br0", 0, true}, {{}, "br1", 0, true}}));
    CHECK_FALSE(may_restart({{{}, "br0", 0, true}, {{}, "ovs0", 0, true}}));
}

}  // namespace
}  // namespace inquest::guests::port_evidence_test

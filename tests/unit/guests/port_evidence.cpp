#include "heartbeat/guests/port_evidence.hpp"

#include "heartbeat/guests/service_report.hpp"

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
    CHECK(port.after(20, quiet).state == State::unknown);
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

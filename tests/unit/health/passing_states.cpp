// What passes by itself, or was asked for, is no failure and gets no repair advice.
#include "heartbeat/cli/text/health_text.hpp"
#include "tests/unit/health/mailbox.hpp"

#include <doctest/doctest.h>

namespace inquest::health::test::passing_states_test {

using api::VmState;

TEST_CASE("health: a wait in the start order is no failure, and the headline counts the VM") {
    NodeView view;
    view.vm() = {.name = "101", .state = VmState::waiting, .why = "waits until 100 runs"};
    view.vms.vms[0].awaits_order = true;
    CHECK(Mailbox().during(view, 10min).empty());
    const Assessment result = view.after();
    CHECK(result.status_exit == wire::Exit::healthy);
    const std::string text = cli::health_text({.width = 400}, result.list);
    CHECK(has(text, "Health: OK (1 VM does not run yet)."));
    CHECK(has(text, "101 waits for its turn to start"));
    CHECK(has(text, "it waits until 100 runs"));
}

TEST_CASE("health: only a pause by hand gets the advice to resume") {
    NodeView view;
    view.vm().state = VmState::paused;
    view.vm().why = "it has migrated in";
    CHECK(view.after().list.findings.empty());
    CHECK_FALSE(has(view.after(1min).list.findings.at(0).remedy, "resume"));
    view.vm().why = "it was paused by hand";
    CHECK(has(view.after().list.findings.at(0).remedy, "`qm resume 101` on n3"));
}

TEST_CASE("health: a node that boots gets no repair advice until its fault has lasted") {
    NodeView view;
    std::string_view advice;
    SUBCASE("its device has not been asked again") {
        view.status.fence[0].power = wire::PowerReply::off;
        advice = "address and plug";
    }
    SUBCASE("its guard is not up") {
        view.n3().since = wall_text(view.now);
        view.vms.rooms[2] = {.node = "n3", .error = wire::HostError::silent_guard};
        advice = "systemctl restart";
    }
    SUBCASE("its bus is faster than the heartbeats") {
        view.status.isolated = true;
        for (api::Peer& peer : view.status.peers) peer.verdict = Verdict::unknown;
        view.paths.paths[0].peers[0].bus.emplace().up = true;
        advice = "firewall";
    }
    CHECK_FALSE(has(api::to_json(view.after().list), advice));
    CHECK_FALSE(has(api::to_json(view.after(6s).list), advice));
    CHECK(has(api::to_json(view.after(30s).list), advice));
}

TEST_CASE("health: the last node of an orderly shutdown is not isolated") {
    NodeView view;
    view.status.quorate = false;
    view.status.isolated = true;
    view.vm().state = VmState::unknown;
    for (api::Peer& peer : view.status.peers) peer.verdict = Verdict::left;
    const api::Item item = view.after().list.findings.at(0);
    CHECK(summary_of(item) == "n1 has no quorum");
    CHECK(item.cause == "the other voters were stopped in order");
    view.n3().verdict = Verdict::suspect;
    CHECK(has(summary_of(view.after().list.findings.at(0)), "n1 is isolated"));
}

TEST_CASE("health: the wait after `recover-quorum` is critical, and counts down") {
    NodeView view;
    view.status.recovered = {.time = wall_phrase(view.now), .wait = 60s};
    view.vm() = {.name = "101", .state = VmState::waiting};
    const api::Item item = view.after(41s).list.findings.at(0);
    CHECK(item.severity == Severity::critical);
    CHECK(item.remedy == "Nothing to do: that wait ends by itself in 19 s.");
    view.status.recovered->wait.reset();
    CHECK(view.after().list.state == Severity::warning);
}

TEST_CASE("health: a locked disk points at the node that has failed") {
    NodeView view;
    view.vm().state = VmState::vetoed;
    view.vms.vms[0].reason = wire::VmReason::disk_locked;
    CHECK(has(view.after().list.findings.at(0).remedy, "may still hold that node's lock"));
}

TEST_CASE("message: the end of an outage names the outage, and not the start that ended it") {
    NodeView view;
    Mailbox mailbox;
    view.vm().state = VmState::waiting;
    view.vm().why = "no node can run it";
    const auto first = mailbox.during(view, 90s);
    REQUIRE(first.size() == 1);
    CHECK(has(first[0].body, "Guarded VMs that run now: 0 of 1."));
    view.vm().state = VmState::starting;
    view.vm().why.clear();
    CHECK(mailbox.during(view, 5s).empty());
    view.vm().state = VmState::running;
    CHECK(has(mailbox.during(view, 1min).at(0).body, "101 (web) is down: no node can run it."));
}

TEST_CASE("message: a failover that waits for the start order is told at once, and at its end") {
    NodeView view;
    Mailbox mailbox;
    view.lose_n3(12s);
    view.n3().condemned->receipt = Receipt::power_off;
    view.vm() = {.name = "101", .state = VmState::waiting, .why = "waits until 100 runs"};
    view.vms.vms[0].awaits_order = true;
    const auto first = mailbox.during(view, 15s);
    REQUIRE(first.size() == 1);
    CHECK(has(first[0].subject, "n3 failed and was fenced"));
    CHECK(has(first[0].body, "101 waits for its turn to start"));
    CHECK(mailbox.during(view, 80s).empty());
    view.vm().state = VmState::running;
    CHECK(has(mailbox.during(view, 35s).at(0).subject, "the outage of 101 has ended"));
}

TEST_CASE("message: a node without a quorum tells when it has halted its VM") {
    NodeView view("n3");
    Mailbox mailbox;
    view.status.quorate = false;
    CHECK(mailbox.during(view, 1min).at(0).subject == "[prod] n3 has no quorum");
    view.status.lease_remaining = 0s;
    view.vms.vms[0].state = VmState::unknown;
    view.vms.vms[0].has_ended = true;
    view.vms.vms[0].seen = 1s;
    CHECK(mailbox.during(view, 1s).at(0).subject == "[prod] n3 has halted 101 (web)");
    CHECK(mailbox.during(view, 1h).empty());
}

TEST_CASE("message: the fourth short outage of a path within a day gets one") {
    NodeView view;
    Mailbox mailbox;
    const auto fail_then_work_for = [&](Duration length) {
        view.status.matrix.path_faults->push_back({"lan-a", "", "lan-a is down"});
        CHECK(mailbox.during(view, 20s).empty());
        view.status.matrix.path_faults->clear();
        return mailbox.during(view, length);
    };
    CHECK(fail_then_work_for(25h).empty());
    for (int outage = 1; outage < 4; ++outage) CHECK(fail_then_work_for(1h).empty());
    const auto sent = fail_then_work_for(1h);
    REQUIRE(sent.size() == 1);
    CHECK(has(sent[0].subject, "the path lan-a was down 4 times within a day"));
    CHECK(has(sent[0].body, "Check the switch of lan-a"));
    CHECK(fail_then_work_for(1h).empty());
}

}  // namespace inquest::health::test::passing_states_test

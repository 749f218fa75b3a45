// When a command ends although it cannot confirm everything.
#include "heartbeat/cli/text/stop_text.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <optional>
#include <string>

namespace inquest::cli::stop_text_test {
namespace {

/// As n1 sees it: n2 lives, n3 is silent and owns db, and web is stopped.
struct Stop {
    Stop() {
        status.peers = {{.name = "n2", .verdict = Verdict::alive},
                        {.name = "n3", .verdict = Verdict::suspect}};
        reply.vms = {{{.name = "web", .state = api::VmState::stopped, .stops_with_cluster = true}},
                     {{.name = "db",
                       .owner = "n3",
                       .state = api::VmState::unknown,
                       .stops_with_cluster = true}}};
    }

    api::Vm& web() { return reply.vms.front(); }
    wire::ErrorReply end() const {
        return early_end_of_stop(status, reply).value_or(wire::ErrorReply{{}, wire::Exit::healthy});
    }
    bool waits() const { return !early_end_of_stop(status, reply); }

    api::Status status{.node = "n1", .quorate = true, .ledger = true};
    api::Vms reply{.node = "n1", .ledger = true};
};

}  // namespace

TEST_CASE("vm stop: it waits for the fencing of a lost owner, unless that needs a person") {
    Stop stop;
    api::Peer& owner = stop.status.peers.back();
    const auto end = [&] { return wait_for_person(stop.status, stop.reply.vms.back(), "no"); };
    CHECK_FALSE(end());
    owner.condemned = api::CondemnedState{.is_fencing = true};
    CHECK_FALSE(end());
    owner.condemned = api::CondemnedState{};
    CHECK(end().value_or(wire::ErrorReply{}).error.why ==
          "n3 owns db and is lost, and nothing has fenced it");
    owner.self_fence_left = Duration::zero();
    CHECK_FALSE(end());
}

TEST_CASE("rekey and remove: they wait only for a node that can still come") {
    api::Status status{.time = "2026-01-01T00:00:10.000Z"};
    status.peers = {{.name = "n3", .verdict = Verdict::left, .since = "2026-01-01T00:00:05.000Z"}};
    api::Peer& peer = status.peers.front();
    CHECK_FALSE(stays_away(status, "n3"));
    peer.since = "2026-01-01T00:00:04.000Z";
    CHECK(stays_away(status, "n3"));
    peer.power_on = api::PowerOnState{.entry = 7, .stage = PowerOn::Stage::ordered};
    CHECK_FALSE(stays_away(status, "n3"));
    peer.power_on->stage = PowerOn::Stage::done;
    CHECK(stays_away(status, "n3"));
    peer.condemned = api::CondemnedState{.entry = 6};
    CHECK_FALSE(stays_away(status, "n3"));
    peer.condemned->entry = 8;
    CHECK(stays_away(status, "n3"));
    peer.condemned->receipt = Receipt::power_off;
    CHECK_FALSE(stays_away(status, "n3"));
    peer.condemned->stays_off = "it has failed twice within a day";
    CHECK(stays_away(status, "n3"));
    peer.verdict = Verdict::alive;
    CHECK_FALSE(stays_away(status, "n3"));
}

TEST_CASE("fence on: it waits only for a fencing that can end in time") {
    constexpr std::chrono::seconds patience{30};
    Stop stop;
    api::Peer& peer = stop.status.peers.back();
    const auto remedy = [&] {
        const auto end = early_end_of_power_on(stop.status, "n3", "no", patience);
        return end ? end->error.remedy : "";
    };
    CHECK(remedy().starts_with("power it on by hand"));
    stop.status.armed = true;
    CHECK(remedy().empty());
    peer.condemned = api::CondemnedState{.is_fencing = true};
    CHECK(remedy().empty());
    peer.condemned->is_fencing = false;
    CHECK(remedy().starts_with("power it on by hand"));
    peer.self_fence_left = patience;
    CHECK(remedy().empty());
    peer.self_fence_left = 2 * patience;
    CHECK(remedy().starts_with("that wait ends by itself in "));
}

TEST_CASE("cluster stop: it names the VMs of a silent host, and does not wait for them") {
    const Stop stop;
    CHECK(stop.end().exit == wire::Exit::degraded);
    CHECK(stop.end().error.why == "n3 is silent, and may still run db");
}

TEST_CASE("cluster stop: it waits while a living host may have a guest") {
    Stop stop;
    stop.web().state = api::VmState::unknown;
    SUBCASE("this one") { stop.web().owner = "n1"; }
    SUBCASE("another") { stop.web().owner = "n2"; }
    SUBCASE("one that only others hear") { stop.status.peers[1].verdict = Verdict::partitioned; }
    SUBCASE("the target of a migration") { stop.reply.vms[1].co_owner = "n2"; }
    SUBCASE("one that does not own it yet") { stop.web().state = api::VmState::paused; }
    SUBCASE("inquestd does not answer") { stop.reply = {}; }
    CHECK(stop.waits());
    stop.status.quorate = false;
    CHECK(stop.waits());
}

TEST_CASE("cluster stop: only with a quorum does it wait for the release of an ended guest") {
    Stop stop;
    stop.web().owner = "n1";
    stop.web().state = api::VmState::stopping;
    SUBCASE("its owner reports the end") { stop.web().has_ended = true; }
    SUBCASE("this host has no guest at all") { stop.status.guests = RunningVms::none; }
    CHECK(stop.waits());
    stop.status.quorate = false;
    CHECK(stop.end().exit == wire::Exit::degraded);
}

TEST_CASE("cluster stop: the last host says whether the VMs stay off") {
    Stop stop;
    stop.reply.vms.pop_back();
    CHECK(stop.waits());
    stop.status.quorate = false;
    CHECK(stop.end().exit == wire::Exit::degraded);
    stop.web().stops_with_cluster = false;
    stop.web().wanted = TargetRole::running;
    CHECK(stop.end().exit == wire::Exit::no_quorum);
}

}  // namespace inquest::cli::stop_text_test

// Health checks, silent QEMUs, and the failures that a guest's own devices report.
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/rules/guest_state.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::health_test {
namespace {

using Agent = GuestState::Agent;
using Kind = HealthCheck::Kind;
using Outcome = HealthResult::Outcome;
using RunState = ListedVm::RunState;
using What = VmFailure::What;

/// Runs web, whose check has a timeout of 20 s.
struct Owner : GuardWorld {
    explicit Owner(const VmRecords& before = {}) : GuardWorld(before) {
        if (!before.empty()) run_state = RunState::running;
        show();
        health.activity = 0;
        duty.is_armed = true;
        probes = {"192.0.2.80"};
        adjust = [this](wire::DesiredVm& vm) {
            vm.health = "tcp:80";
            vm.health_timeout = timeout;
            vm.stays_off = true;
            vm.lacks_uplink = lacks_uplink;
        };
        say(wire::VmGoal::run, 4, 1h);
        settle();
        done.clear();
    }
    void checks(Outcome outcome, Duration time) {
        health = {outcome, "no answer", health.source, health.activity, health.has_answered};
        wait(time);
    }
    void shut_down() {
        run_state = RunState::off;
        end = ListedVm::End::shut_down;
        settle();
    }
    wire::GuardStatus status() const { return reconciler.status(now()); }
    std::string remark(wire::VmRemark::What what = wire::VmRemark::What::unhealthy) const {
        for (const wire::VmRemark& one : status().disk_report.remarks) {
            if (one.what == what) return one.about;
        }
        return "";
    }

    bool lacks_uplink = false;
    Duration timeout = 20s;
};

struct HealthyOwner : Owner {
    HealthyOwner() { checks(Outcome::passed, 6s); }
};

TEST_CASE("health: the status says since when a VM runs, and whether it is healthy") {
    Owner node;
    const wire::VmService first = node.status().services.at(0);
    REQUIRE(first.running_since);
    CHECK(*first.running_since >= first.owned_since);
    CHECK(!first.is_healthy);
    node.checks(Outcome::passed, 6s);
    CHECK(node.checked.target == "192.0.2.80");
    CHECK(node.status().services.at(0).is_healthy);
    CHECK(node.status().services.at(0).running_since == first.running_since);
    node.run_state = RunState::off;
    node.settle();
    CHECK(node.status().services.at(0).running_since > first.running_since);
    node.run_state = RunState::paused;
    node.settle();
    CHECK(!node.status().services.at(0).running_since);
    CHECK(node.status().unguarded_vms == 0);
}

TEST_CASE("health: a VM runs only since the end of its start") {
    GuardWorld world;
    world.holds = true;
    world.say(wire::VmGoal::run, 4, 1h);
    world.settle();
    REQUIRE(world.was(VmAction::start));
    world.run_state = RunState::running;
    world.wait(10s);
    const Instant ended = world.now().now;
    world.finish(VmAction::start);
    world.settle();
    CHECK(world.reconciler.status(world.now()).services.at(0).running_since >= ended);
}

TEST_CASE("health: a VM whose checks are suspended is not healthy by its last pass") {
    HealthyOwner node;
    REQUIRE(node.status().services.at(0).is_healthy);
    node.lacks_uplink = true;
    node.say(wire::VmGoal::run, 4, 1h);
    node.wait(1s);
    CHECK(!node.status().services.at(0).is_healthy);
}

TEST_CASE("health: a running VM that is not guarded is counted") {
    GuardWorld node;
    node.marked = false;
    node.run_state = RunState::running;
    node.settle();
    CHECK(node.reconciler.status(node.now()).unguarded_vms == 1);
    CHECK(node.reconciler.status(node.now()).services.empty());
}

TEST_CASE("health: a guest that fails for its timeout restarts once, with a screenshot") {
    HealthyOwner node;
    node.checks(Outcome::failed, 20s);
    CHECK(node.done.empty());
    node.checks(Outcome::failed, 200s);
    CHECK(node.done == std::vector{VmAction::destroy, VmAction::start});
    REQUIRE(node.status().failures.size() == 1);
    CHECK(node.status().failures[0].what == What::unhealthy);
    CHECK(node.status().failures[0].why == "no answer; screenshot in /web.ppm");
    CHECK(node.remark() == "it has not passed its health check yet: no answer");
}

TEST_CASE("health: a guest that may not restart gets its finding after its own timeout") {
    HealthyOwner node;
    node.timeout = {};
    node.say(wire::VmGoal::run, 4, 1h);
    node.checks(Outcome::failed, 19s);
    CHECK(node.remark().empty());
    node.wait(9s);
    CHECK(node.remark().starts_with("it fails its health check"));
    CHECK(node.done.empty());
}

TEST_CASE("health: a guest that still answers gets the power button first") {
    HealthyOwner node;
    node.health.has_answered = true;
    node.checks(Outcome::failed, 75s);
    REQUIRE(node.done == std::vector{VmAction::shut_down});
    SUBCASE("it obeys, and starts in spite of stay-off") {
        node.shut_down();
        CHECK(node.done.back() == VmAction::start);
        CHECK(node.status().failures.at(0).what == What::unhealthy);
    }
    SUBCASE("it ignores the button") {
        node.wait(20s);
        CHECK(node.done == std::vector{VmAction::shut_down, VmAction::destroy, VmAction::start});
        CHECK(node.status().failures.at(0).what == What::unhealthy);
    }
    SUBCASE("it waits for its disk") {
        node.checks(Outcome::awaits_disk, 60s);
        CHECK(node.done.size() == 1);
        CHECK(node.remark().ends_with("waits for its disk: no answer"));
    }
    SUBCASE("it recovers, and a later shutdown is a person's") {
        node.checks(Outcome::passed, 60s);
        node.shut_down();
        CHECK(node.done.size() == 1);
        CHECK(node.status().failures.at(0).what == What::shut_down);
    }
}

TEST_CASE("health: a guest that obeys the button of an earlier guard starts again") {
    Owner node(VmRecords{{web, {4, RecordedState::started}}});
    node.checks(Outcome::failed, 10s);
    node.shut_down();
    CHECK(node.done == std::vector{VmAction::start});
    CHECK(node.status().failures.empty());
}

TEST_CASE("health: a changed option restarts no guest") {
    HealthyOwner node;
    node.checks(Outcome::failed, 18s);
    SUBCASE("a shorter timeout counts from its change") {
        node.timeout = 10s;
        node.wait(8s);
    }
    SUBCASE("the guest must pass at a new address first") {
        node.probes = {"192.0.2.81"};
        node.wait(60s);
        CHECK(node.checked.target == "192.0.2.81");
    }
    CHECK(node.done.empty());
}

TEST_CASE("options: a shorter migration timeout aborts no migration that is under way") {
    Owner node;
    node.holds = true;
    node.move.timeout = 60s;
    node.say(wire::VmGoal::leave, 4, 1h);
    node.wait(20s);
    node.move.timeout = 10s;
    node.wait(20s);
    CHECK(node.done == std::vector{VmAction::move});
    node.wait(30s);
    CHECK(node.was(VmAction::abort_move));
}

TEST_CASE("health: a screenshot that hangs does not hold the restart up") {
    HealthyOwner node;
    node.screenshot.reset();
    node.checks(Outcome::failed, 40s);
    CHECK(node.status().failures.at(0).why == "no answer");
}

TEST_CASE("health: a guest with a SATA disk is restarted only after drains that end at once") {
    HealthyOwner node;
    const auto fails = [&](const GuestState& guest, Duration time) {
        node.health = with_guest_state({Outcome::failed, "refused"}, HealthCheck::Kind::tcp, guest);
        node.wait(time);
    };
    fails({.hides_requests = true}, 85s);
    CHECK(node.drains == 0);
    CHECK(node.done.empty());
    SUBCASE("QEMU waits for the aborted request") {
        fails({.is_busy = true}, 200s);
        CHECK(node.done.empty());
    }
    SUBCASE("the guest never aborts its request") {
        for (const auto drain : {std::optional<Duration>(), std::optional(disk_wait_min)}) {
            node.drain = drain;
            fails({.hides_requests = true}, 200s);
            CHECK(node.done.empty());
        }
    }
    SUBCASE("a disarmed cluster halts no guest") {
        node.duty.is_armed = false;
        fails({.hides_requests = true}, 60s);
        CHECK(node.drains == 0);
    }
    SUBCASE("no request is open, but one may just have ended") {
        fails({.hides_requests = true}, 20s);
        CHECK(node.done.empty());
        fails({.hides_requests = true}, 25s);
        CHECK(node.done == std::vector{VmAction::shut_down});
    }
}

TEST_CASE("health: whatever excuses a failure starts the timeout again") {
    const std::vector<std::function<void(Owner&)>> excuses{
        [](Owner& node) { node.health.outcome = Outcome::excused; },
        [](Owner& node) { node.health.outcome = Outcome::awaits_disk; },
        [](Owner& node) { node.timeout = 0s; },
        [](Owner& node) { node.health.outcome = Outcome::unusable; },
        [](Owner& node) { node.health.source = "198.51.100.1"; },
        [](Owner& node) { node.lacks_uplink = true; },
        [](Owner& node) { node.run_state = RunState::paused; },
        [](Owner& node) { node.run_state = RunState::suspended; },
        [](Owner& node) { node.migration.emplace(); },
        [](Owner& node) { node.is_silent = true; }};
    for (const auto& excuse : excuses) {
        HealthyOwner node;
        node.checks(Outcome::failed, 18s);
        excuse(node);
        node.wait(30s);
        node.lacks_uplink = node.is_silent = false;
        node.run_state = RunState::running;
        node.migration.reset();
        node.timeout = 20s;
        node.health.source.clear();
        node.checks(Outcome::failed, 18s);
        CHECK(node.done.empty());
        node.wait(10s);
        CHECK(node.was(VmAction::destroy));
    }
}

TEST_CASE("health: silence counts only without disk and network activity") {
    HealthyOwner node;
    for (std::uint64_t requests = 0; requests < 6; ++requests) {
        node.health.activity = requests;
        node.checks(Outcome::silent, 10s);
    }
    node.health.activity.reset();
    node.wait(40s);
    CHECK(node.done.empty());
    node.health.activity = 7;
    node.wait(30s);
    CHECK(node.was(VmAction::destroy));
}

TEST_CASE("health: a guest that has rebooted must pass again first") {
    HealthyOwner node;
    node.reconciler.receive_listing({.error = Error{"silent"}, .events = {{web, What::rebooted}}},
                                    node.now());
    node.checks(Outcome::failed, 60s);
    CHECK(node.done.empty());
}

TEST_CASE("health: a disarmed cluster only reports") {
    HealthyOwner node;
    node.duty.is_armed = false;
    node.checks(Outcome::failed, 60s);
    CHECK(node.done.empty());
    CHECK(node.remark().ends_with("no answer; an armed cluster would restart it"));
    node.checks(Outcome::passed, 5s);
    CHECK(node.remark().empty());
}

TEST_CASE("health: arming starts the timeout again") {
    HealthyOwner node;
    node.duty.is_armed = false;
    node.checks(Outcome::failed, 60s);
    node.duty.is_armed = true;
    node.checks(Outcome::failed, 15s);
    CHECK(node.done.empty());
    node.checks(Outcome::failed, 15s);
    CHECK_FALSE(node.done.empty());
}

TEST_CASE("health: a VM whose QEMU is silent is unknown, and counts as running") {
    HealthyOwner node;
    node.is_silent = true;
    node.wait(60s);
    CHECK(node.seen().state == wire::VmState::unknown);
    CHECK(node.status().guests == RunningVms::some);
    CHECK(!node.remark(wire::VmRemark::What::silent_qemu).empty());
    CHECK(node.done.empty());
    node.is_silent = false;
    node.settle();
    CHECK(node.seen().state == wire::VmState::running);
}

TEST_CASE("health: the silence of a QEMU counts from the end of its start") {
    HealthyOwner node;
    node.holds = true;
    node.run_state = RunState::off;
    node.wait(5s);
    REQUIRE(node.last.action == VmAction::start);
    node.run_state = RunState::running;
    node.is_silent = true;
    node.wait(20s);
    CHECK(node.remark(wire::VmRemark::What::silent_qemu).empty());
    node.finish(VmAction::start);
    node.wait(10s);
    CHECK(node.remark(wire::VmRemark::What::silent_qemu).empty());
    node.wait(10s);
    CHECK_FALSE(node.remark(wire::VmRemark::What::silent_qemu).empty());
}

TEST_CASE("health: a crash names the panic, and the next one does not") {
    Owner node;
    node.run_state = RunState::crashed;
    node.fault = ListedVm::Fault::panic;
    node.show();
    node.fault = ListedVm::Fault::none;
    node.step();
    node.settle();
    node.run_state = RunState::off;
    node.settle();
    CHECK(node.status().failures.at(0).why == "its guest panicked");
    CHECK(node.status().failures.at(1).why.empty());
}

TEST_CASE("health: a freeze or a job excuses every kind of check") {
    const HealthResult failed{Outcome::failed};
    CHECK(with_guest_state(failed, Kind::tcp, {.awaits_disk = true}).outcome ==
          Outcome::awaits_disk);
    CHECK(with_guest_state(failed, Kind::tcp, {.agent = Agent::frozen}).outcome ==
          Outcome::excused);
    CHECK(with_guest_state(failed, Kind::http, {.is_busy = true}).outcome == Outcome::excused);
    CHECK(with_guest_state(failed, Kind::tcp, {.agent = Agent::answers}).outcome ==
          Outcome::failed);
    CHECK(with_guest_state({}, Kind::agent, {.agent = Agent::answers}).outcome == Outcome::passed);
    CHECK(with_guest_state(failed, Kind::agent, {}).outcome == Outcome::unusable);
}

}  // namespace
}  // namespace inquest::vmguard::health_test

// What counts as a VM's downtime, how long it is, and its cause.
#include "heartbeat/guests/downtime_meter.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <map>
#include <string>
#include <vector>

namespace inquest::guests::downtime_meter_test {
namespace {

using namespace inquest::test;
using State = wire::VmState;
using Texts = std::vector<std::string>;

/// vm1 has run on n3 for a while.
struct Scene {
    VmsTold told = owned_by_n3();
    VmView view;
    DowntimeMeter meter;
    std::map<MemberId, Instant> beats;
    Instant now = Instant{} + 1h;

    Scene() { CHECK(pass(10s, 3, State::running).empty()); }

    /// That node reports the state for so long; 0: no node reports.
    Texts pass(Duration length, int node = 0, State state = State::unknown) {
        Texts texts;
        for (const Instant end = now + length; now < end;) {
            now += 100ms;
            if (node != 0) {
                view.take(id(node),
                          {.incarnation = Incarnation(4),
                           .ready = true,
                           .vms = {{uuid(1), told.vm(1).epoch, state}}},
                          now);
                beats[id(node)] = now;
            }
            const auto last_beat = [&](MemberId member) { return beats[member]; };
            for (const auto& one : meter.update_from(told.told.state, view, last_beat, now))
                texts.push_back(fmt::format("{} {} {}{}", one.state, one.cause,
                                            one.is_exact ? "" : "up to ", one.length / 1ms));
        }
        return texts;
    }

    void fence_n3() {
        told.told.state.member(id(3))->condemnation = Condemnation{};
        told.told.state.vms.vm(uuid(1))->owner.reset();
    }
};

}  // namespace

TEST_CASE(
    "downtime: a failover counts from the last heartbeat, although the report is still fresh") {
    Scene scene;
    CHECK(scene.pass(2s).empty());
    scene.fence_n3();
    scene.told.accept(given(1, 1, 2));
    CHECK(scene.pass(300ms, 1, State::starting) == Texts{"down node 2100"});
    CHECK(scene.pass(10s, 1, State::running) == Texts{"running node 2400"});
}

TEST_CASE("downtime: the copy that a broken migration leaves is no sign of life") {
    Scene scene;
    scene.told.told.state.vms.vm(uuid(1))->destination = id(1);
    CHECK(scene.pass(500ms, 1, State::stopping).empty());
    CHECK(scene.pass(9500ms).empty());
    scene.fence_n3();
    CHECK(scene.pass(300ms) == Texts{"down node 10100"});
}

TEST_CASE("downtime: the wait for the leases from before a recovery is no failed start") {
    Scene scene;
    scene.meter = {};
    ClusterState& state = scene.told.told.state;
    state.vms.vm(uuid(1))->owner.reset();
    state.recoveries.push_back({.index = 7, .survivor = id(1), .user = "root"});
    state.removed_machines.push_back(
        {.id = id(3), .name = "n3", .condemnation = 7, .self_fence_wait = 200s});
    CHECK(scene.pass(200s) == Texts{"down node 60000"});
    state.removed_machines.clear();
    scene.told.accept(given(1, 1, 2));
    CHECK(scene.pass(1s, 1, State::starting).empty());
    CHECK(scene.pass(1s, 1, State::running) == Texts{"running node 201000"});
}

TEST_CASE("downtime: a silent owner that has kept the VM costs nothing") {
    Scene scene;
    CHECK(scene.pass(30s).empty());
    CHECK(scene.pass(1s, 3, State::running).empty());
    CHECK(scene.pass(90s) == Texts{"down unknown 60000"});
    CHECK(scene.pass(1s, 3, State::running) == Texts{"running unknown 0"});
}

TEST_CASE("downtime: a crash counts however short it is, a pause only from a second on") {
    Scene scene;
    CHECK(scene.pass(500ms, 3, State::paused).empty());
    CHECK(scene.pass(1s, 3, State::running).empty());
    CHECK(scene.pass(5s, 3, State::paused) == Texts{"down pause 1000"});
    CHECK(scene.pass(1s, 3, State::running) == Texts{"running pause 5100"});
    scene.told.accept(failed(1, 3, 1000, VmFailure::What::crashed));
    CHECK(scene.pass(500ms, 3, State::failed).empty());
    CHECK(scene.pass(1s, 3, State::running) == Texts{"running crash 600"});
}

TEST_CASE("downtime: a crashed VM is down while its writes end") {
    Scene scene;
    scene.told.accept(failed(1, 3, 1000, VmFailure::What::crashed));
    CHECK(scene.pass(5s, 3, State::stopping) == Texts{"down crash 1000"});
}

TEST_CASE("downtime: a requested stop ends it, and a requested start is none") {
    Scene scene;
    scene.pass(2s, 3, State::paused);
    scene.told.told.state.vms.vm(uuid(1))->target_role = TargetRole::stopped;
    CHECK(scene.pass(2min, 3, State::gone) == Texts{"stopped pause 2100"});
    scene.told.told.state.vms.vm(uuid(1))->target_role = TargetRole::running;
    CHECK(scene.pass(20s, 3, State::starting).empty());
    CHECK(scene.pass(1s, 3, State::running).empty());
}

TEST_CASE("downtime: a restart for a lost uplink keeps its cause after the order has ended") {
    Scene scene;
    GuardedVm& vm = *scene.told.told.state.vms.vm(uuid(1));
    vm.destination = id(1);
    vm.move.cause = MoveCause::network;
    vm.move.is_live_only = false;
    CHECK(scene.pass(5s, 3, State::stopping).empty());
    vm.destination = no_member_id;
    vm.owner.reset();
    scene.told.accept(given(1, 1, 2));
    CHECK(scene.pass(4s, 1, State::starting) == Texts{"down network 1000"});
}

TEST_CASE("downtime: a guest without any network is down for the report, and gives no event") {
    Scene scene;
    const auto current = [&] {
        return scene.meter.current(scene.told.told.state, uuid(1), scene.now).value();
    };
    placement::Host host{.member = id(3)};
    host.findings = std::make_shared<const placement::Findings>(
        placement::Findings{{.kind = placement::Finding::Kind::unreachable, .vms = {uuid(1)}}});
    scene.meter.take_unreachable({host});
    CHECK(scene.pass(2min, 3, State::running).empty());
    CHECK(current().state == "down");
    CHECK(current().cause == "network");
    host.age = 1min;
    scene.meter.take_unreachable({host});
    CHECK(current().state == "running");
}

TEST_CASE("downtime: a pause is no failed start, also if this daemon never saw the VM run") {
    Scene scene;
    scene.meter = {};
    CHECK(scene.pass(90s, 3, State::paused) == Texts{"down pause 60000"});
    CHECK(scene.pass(1s, 3, State::running) == Texts{"running pause 90000"});
}

TEST_CASE("downtime: a VM that has run while this node had no quorum was not down") {
    Scene scene;
    scene.now += 95s;
    scene.view.take(id(3),
                    {.incarnation = Incarnation(4),
                     .ready = true,
                     .vms = {{uuid(1), scene.told.vm(1).epoch, State::running}}},
                    scene.now);
    scene.now += 30s;
    scene.fence_n3();
    scene.told.accept(given(1, 1, 2));
    CHECK(scene.pass(6s, 1, State::starting) == Texts{"down node 30100"});
}

TEST_CASE("downtime: a start that waits for its turn is not late") {
    Scene scene;
    scene.meter = {};
    scene.told.told.state.vms.vm(uuid(1))->owner.reset();
    CHECK(scene.pass(50s).empty());
    scene.meter.excuse({uuid(1)}, scene.now);
    CHECK(scene.pass(50s).empty());
    CHECK(scene.pass(20s) == Texts{"down start 60000"});
}

TEST_CASE("downtime: an end that this node has missed is an upper bound") {
    Scene scene;
    scene.pass(2s, 3, State::paused);
    scene.now += 1min;
    CHECK(scene.pass(1s, 3, State::running) == Texts{"running pause up to 62100"});
}

}  // namespace inquest::guests::downtime_meter_test

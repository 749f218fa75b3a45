// VMs that stay down: the bound, and what is reported when.
#include "heartbeat/guests/outage_watch.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/guests/vm_summary.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::guests::outage_watch_test {
namespace {

using namespace inquest::test;
using State = wire::VmState;
using Texts = std::vector<std::string>;

/// n3 owns vm1.
struct Scene {
    VmsTold told;
    VmView view;
    OutageWatch watch;
    Instant now = Instant{} + 1h;

    Scene() {
        told.accept(guarded(1));
        told.accept(given(1, 3));
    }
    const ClusterState& state() const { return told.told.state; }
    Duration bound() const {
        return std::chrono::floor<std::chrono::seconds>(outage_bound(state()));
    }
    /// The node reports `sight` each second for so long.
    Texts pass(Duration length, const wire::HypervisorReport& sight, int node = 3) {
        Texts texts;
        for (const Instant end = now + length; now < end; now += 1s) {
            view.take(id(node), sight, now);
            for (const auto& change : watch.update_from(state(), view, {}, now, 1000))
                texts.push_back(change.text);
        }
        return texts;
    }
    Texts pass(Duration length, State seen, const std::string& why = "") {
        wire::HypervisorReport sight{.incarnation = Incarnation(4), .ready = true, .error = ""};
        sight.vms.push_back({.uuid = uuid(1), .epoch = 1, .state = seen, .why = why});
        return pass(length, sight);
    }
};

}  // namespace

TEST_CASE("outage: the bound follows the timings and the slowest node's fencing levels") {
    VmsTold told;
    ClusterState& state = told.told.state;
    state.timing = Timing::founding();
    const auto seconds = [&] { return outage_bound(state) / 1s; };
    CHECK(seconds() == 45 + 40 + 60);
    const auto device = [](const char* name) {
        return FenceMethod{FenceMethod::Kind::device, name};
    };
    FenceTopology& plan = state.member(id(3))->fence;
    plan.levels = {{device("pdu-a"), device("pdu-b")}};
    CHECK(seconds() == 45 + 65 + 60);
    state.timing.lease = 4min;
    CHECK(seconds() == 45 + 65 + 60);
    state.timing = Timing::founding();
    plan.levels.push_back({{FenceMethod::Kind::self_fencing, ""}});
    plan.levels.push_back({{FenceMethod::Kind::operator_confirmed, ""}});
    plan.delay = 7s;
    CHECK(seconds() == 45 + 7 + 65 + 40 + 60);
    state.timing.boot_grace = 5min;
    CHECK(seconds() == 310 + 7 + 65 + 40 + 60);
}

TEST_CASE("outage: reported once beyond the bound, and once at its end") {
    Scene scene;
    CHECK(scene.pass(10min, State::running).empty());
    const Instant began = scene.now;
    CHECK(scene.pass(scene.bound() + 1s, State::vetoed, "its disk is locked").empty());
    CHECK_FALSE(scene.watch.overdue_since(uuid(1)));
    CHECK(scene.pass(10min, State::vetoed, "its disk is locked") ==
          Texts{"vm1 has been down for 2m19s (vetoed): its disk is locked"});
    CHECK((scene.watch.overdue_since(uuid(1)) == began));
    SUBCASE("it runs again") {
        CHECK(scene.pass(1min, State::starting).empty());
        CHECK(scene.pass(1min, State::running) == Texts{"vm1 is running again after 13m19s"});
    }
    SUBCASE("a command stops it") {
        scene.told.accept(VmTargetSet{uuid(1), TargetRole::stopped});
        CHECK(scene.pass(10min, State::absent) ==
              Texts{"vm1 was stopped or unguarded by a command after 12m19s"});
    }
    CHECK_FALSE(scene.watch.overdue_since(uuid(1)));
}

TEST_CASE("outage: failovers within the bound do not add up") {
    Scene scene;
    for (int round = 0; round < 3; ++round) {
        CHECK(scene.pass(scene.bound(), State::starting).empty());
        CHECK(scene.pass(1s, State::running).empty());
    }
}

TEST_CASE("outage: a VM that waits for its turn gets that wait on top") {
    Scene scene;
    VmSettings settings = vm_settings();
    set_service_options(settings, {.after = {uuid(1)}, .after_timeout = 10min});
    scene.told.accept(guarded(2, settings));
    CHECK(scene.pass(scene.bound() + 10min, State::running).empty());
    CHECK(scene.pass(2s, State::running).size() == 1);
}

TEST_CASE("outage: none where this node's ledger has missed a move") {
    Scene scene;
    wire::HypervisorReport sight{.incarnation = Incarnation(4), .ready = true, .error = ""};
    sight.vms.push_back({.uuid = uuid(1), .epoch = 2, .state = State::running});
    CHECK(scene.pass(10min, sight, 1).empty());
}

TEST_CASE("outage: a shutdown counts only after its timeout") {
    Scene scene;
    CHECK(scene.pass(1min + scene.bound(), State::stopping).empty());
    CHECK(scene.pass(2s, State::stopping).size() == 1);
    CHECK(scene.pass(10min, State::stopping).empty());
}

TEST_CASE("outage: a stop without storage counts from its beginning") {
    Scene scene;
    wire::HypervisorReport sight{.incarnation = Incarnation(4), .ready = true, .error = ""};
    sight.vms.push_back({.uuid = uuid(1), .epoch = 1, .state = State::stopping, .storage = "san"});
    CHECK(scene.pass(20s, State::stopping).empty());
    CHECK(scene.pass(scene.bound() - 20s, sight).empty());
    CHECK(scene.pass(2s, sight).size() == 1);
}

TEST_CASE("outage: the report on an owner without a guard says what a person can do") {
    Scene scene;
    const Texts texts = scene.pass(10min, {.incarnation = Incarnation(4),
                                           .error = "its guard is away",
                                           .error_kind = wire::HostError::no_guard});
    CHECK(texts == Texts{"no node has reported vm1 as running for 2m19s: n3 owns it, and "
                         "its guard is away; run `systemctl restart inquest-guardd` "
                         "there, or `inquest fence off n3` to start it elsewhere"});
}

TEST_CASE("outage: a VM that is given up is reported at once") {
    Scene scene;
    for (std::uint64_t epoch = 1; epoch <= 4; ++epoch) {
        if (epoch > 1) scene.told.accept(given(1, 3, epoch));
        CHECK(scene.pass(2s, State::starting).empty());
        scene.told.accept(failed(1, 3, 1000, VmFailure::What::start_failed, epoch));
        scene.told.accept(released(1, 3, epoch));
    }
    CHECK(scene.pass(1s, State::gone) ==
          Texts{"vm1 stays down: it has failed more than 3 times, and waits for `inquest vm start "
                "vm1`"});
    CHECK(scene.pass(10min, State::gone).empty());
    scene.told.accept(VmTargetSet{uuid(1), TargetRole::running});
    CHECK(scene.pass(1s, State::running) == Texts{"vm1 is running again after 10m09s"});
}

TEST_CASE("outage: a VM that is asleep, unknown or stuck in its start is reported by the bound") {
    for (const State state : {State::paused, State::unknown, State::starting}) {
        Scene scene;
        CHECK(scene.pass(scene.bound() + 1s, state).empty());
        CHECK(scene.pass(10min, state).size() == 1);
        CHECK(scene.pass(1s, State::running).size() == 1);
    }
}

}  // namespace inquest::guests::outage_watch_test

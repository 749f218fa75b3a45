// A guest that has lost its disks and its node's renewals stands still, until the next renewal.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::pause_test {
namespace {

using Outcome = domain::DiskRead::Outcome;
using RunState = ListedVm::RunState;

/// n1 runs web under a lease of four minutes.
struct Node : GuardWorld {
    explicit Node(const VmRecords& before = {}) : GuardWorld(before) { duty.level = 5; }

    void start() {
        pass(3s);
        REQUIRE(run_state == RunState::running);
        done.clear();
    }

    void pass(Duration time) {
        for (const Duration until = clock + time; clock < until;) {
            clock += 200ms;
            if (is_renewed) lease_ends = clock + 4min;
            say(goal, 1, lease_ends - clock);
            if (!is_armed) reconciler.receive({now().reading(), 0s, false}, now());
            show();
            const Tasks tasks = step();
            if (!tasks.disk_searches.empty()) reconciler.located(web, disks);
            std::ranges::copy(tasks.disk_reads, std::back_inserter(open_reads));
            std::erase_if(open_reads, [&](const domain::DiskProbe& probe) {
                const auto result =
                    probe.disk.storage == "san" ? san : domain::DiskRead{Outcome::good};
                if (result) reconciler.read_disk(probe, *result, now());
                return result.has_value();
            });
        }
    }

    void lose_switch() {
        is_renewed = false;
        san.reset();
    }

    wire::VmGoal goal = wire::VmGoal::run;
    bool is_renewed = true;
    bool is_armed = true;
    Duration lease_ends{};
    std::vector<domain::ProbedDisk> disks{{"san", "/dev/san/web"}};
    std::optional<domain::DiskRead> san = domain::DiskRead{Outcome::good};  ///< nothing: it hangs
    std::vector<domain::DiskProbe> open_reads;
};

TEST_CASE("pause: a guest stands still before its node is condemned, until the next renewal") {
    Node node;
    node.start();
    node.lose_switch();
    SUBCASE("its reads hang") {}
    SUBCASE("its reads fail") { node.san = {Outcome::failed, "Ceph blocks this node"}; }
    SUBCASE("its storage denies access") { node.san = domain::DiskRead{}; }
    node.pass(4s);
    CHECK(node.done.empty());
    node.pass(3s);
    CHECK(node.run_state == RunState::paused);
    node.san = domain::DiskRead{Outcome::good};
    node.pass(2min);
    CHECK(node.done == std::vector{VmAction::pause});
    node.is_renewed = true;
    node.pass(1s);
    CHECK(node.done == std::vector{VmAction::pause, VmAction::resume});
}

TEST_CASE("pause: a cut that follows the silence shows within a second") {
    Node node;
    node.start();
    node.is_renewed = false;
    node.pass(10s);
    node.san = {Outcome::failed, "Ceph blocks this node"};
    node.pass(800ms);
    CHECK(node.run_state == RunState::paused);
}

TEST_CASE("pause: a guest runs on while no successor can start beside it") {
    Node node;
    SUBCASE("its lease is renewed") {
        node.start();
        node.san.reset();
    }
    SUBCASE("its disk answers") {
        node.start();
        node.is_renewed = false;
    }
    SUBCASE("one of its disks answers") {
        node.disks.push_back({"nas", "/nas/web"});
        node.start();
        node.lose_switch();
    }
    SUBCASE("the cluster is disarmed") {
        node.start();
        node.lose_switch();
        node.is_armed = false;
    }
    SUBCASE("the cluster is not upgraded yet") {
        node.duty.level = 4;
        node.start();
        node.lose_switch();
    }
    SUBCASE("only a power-off frees it") {
        node.when_isolated = wire::WhenIsolated::keep_running;
        node.start();
        node.lose_switch();
    }
    node.pass(1min);
    CHECK(node.done.empty());
}

TEST_CASE("pause: a guest that a person has paused stays paused") {
    Node node;
    node.start();
    node.run_state = RunState::paused;
    node.lose_switch();
    node.pass(20s);
    node.is_renewed = true;
    node.pass(20s);
    CHECK(node.done.empty());
}

TEST_CASE("pause: a guest that an I/O error has paused is not tried again meanwhile") {
    Node node;
    node.start();
    node.lose_switch();
    node.pass(4s);
    node.run_state = RunState::io_error;
    node.holds = true;
    node.pass(2s);
    node.finish(VmAction::resume, Error{"it fails again"});
    node.done.clear();
    node.pass(1min);
    CHECK(node.done.empty());
}

TEST_CASE("pause: a guest that the node has lost is ended, and never resumed") {
    Node node;
    node.start();
    node.lose_switch();
    node.pass(20s);
    node.goal = wire::VmGoal::foreign;
    node.is_renewed = true;
    node.pass(1s);
    CHECK(node.done == std::vector{VmAction::pause, VmAction::destroy});
}

TEST_CASE("pause: one that takes effect after the renewal is undone too") {
    Node node;
    node.start();
    node.holds = true;
    node.lose_switch();
    node.pass(10s);
    node.is_renewed = true;
    node.pass(10s);
    node.holds = false;
    node.finish(VmAction::pause);
    node.pass(1s);
    CHECK(node.done == std::vector{VmAction::pause, VmAction::resume});
}

TEST_CASE("pause: a new guard undoes the late pause of the last one") {
    Node node({{web, {1, RecordedState::paused_by_guard}}});
    node.run_state = RunState::running;
    node.lease_ends = node.clock + 3min;
    node.is_renewed = false;
    node.pass(1s);
    node.run_state = RunState::paused;
    node.is_renewed = true;
    node.pass(1s);
    CHECK(node.done == std::vector{VmAction::resume});
}

TEST_CASE("pause: a guest that migrates stands still too") {
    Node node;
    node.start();
    node.holds = true;
    node.goal = wire::VmGoal::leave;
    node.pass(1s);
    REQUIRE(node.was(VmAction::move));
    node.lose_switch();
    node.pass(7s);
    CHECK(node.was(VmAction::pause));
}

TEST_CASE("pause: a new guard takes the lease that it finds for no renewal") {
    Node node({{web, {1, RecordedState::paused_by_guard}}});
    node.run_state = RunState::paused;
    node.lease_ends = node.clock + 3min;
    node.is_renewed = false;
    node.pass(20s);
    CHECK(node.done.empty());
    node.is_renewed = true;
    node.pass(1s);
    CHECK(node.done == std::vector{VmAction::resume});
}

}  // namespace
}  // namespace inquest::vmguard::pause_test

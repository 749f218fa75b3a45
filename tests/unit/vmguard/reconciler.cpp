// The guard of one node: what it starts, ends and says, and above all what it does not start.
#include "heartbeat/base/error.hpp"
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::reconciler_test {
namespace {

using RunState = ListedVm::RunState;
using Goal = wire::VmGoal;
using State = wire::VmState;
using wire::WhenIsolated;

TEST_CASE("a VM that this boot owns is started, once all is there") {
    GuardWorld world;
    CHECK(world.reconciler.status(world.now()).guests == RunningVms::unknown);
    world.say(Goal::run, 4);
    world.settle();
    CHECK(world.done == std::vector{VmAction::start});
    CHECK(world.last.definition.find(mark_uri) != std::string::npos);
    CHECK(world.seen().state == State::running);
    CHECK(world.seen().epoch == 4);
    CHECK(world.reconciler.status(world.now()).guests == RunningVms::some);
}

TEST_CASE("nothing starts without a right to it") {
    struct Row {
        const char* why;
        void (*given)(GuardWorld& world);
        State state;
    };
    const Row rows[] = {
        {"another node owns it", [](GuardWorld& world) { world.say(Goal::foreign, 4); },
         State::absent},
        {"nobody owns it", [](GuardWorld& world) { world.say(Goal::unowned, 4); }, State::absent},
        {"it is to stay stopped, which is told",
         [](GuardWorld& world) { world.say(Goal::stop, 4); }, State::gone},
        {"there is no lease", [](GuardWorld& world) { world.say(Goal::run, 4, 0s); },
         State::absent},
        {"this boot is condemned: it gives back what it does not run",
         [](GuardWorld& world) {
             world.duty.condemned = true;
             world.say(Goal::run, 4);
         },
         State::gone},
        {"it was given back before, whatever a lagging ledger says",
         [](GuardWorld& world) {
             world.reconciler = Reconciler(libvirt_xml(), {{web, {4, RecordedState::ended}}});
             world.show();
             world.say(Goal::run, 4);
         },
         State::gone},
        {"a newer epoch is known here than this ledger's",
         [](GuardWorld& world) {
             world.reconciler = Reconciler(libvirt_xml(), {{web, {5, RecordedState::ended}}});
             world.show();
             world.say(Goal::run, 4);
         },
         State::absent},
        {"its own address answers",
         [](GuardWorld& world) {
             world.probes = {"192.0.2.7"};
             world.life = SignOfLife{"192.0.2.7 answers"};
             world.say(Goal::run, 4);
         },
         State::vetoed},
        {"it cannot be noted that it began",
         [](GuardWorld& world) {
             world.records_fail = true;
             world.say(Goal::run, 4);
         },
         State::absent},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        GuardWorld world;
        row.given(world);
        world.settle();
        CHECK_FALSE(world.was(VmAction::start));
        CHECK(world.seen().state == row.state);
    }
}

TEST_CASE("a sign of life is heeded until it ends, or a person says so") {
    GuardWorld world;
    world.probes = {"192.0.2.7"};
    world.life = SignOfLife{"192.0.2.7 answers"};
    world.say(Goal::run, 4, 1h);
    world.settle();
    CHECK(world.seen().why == "192.0.2.7 answers");
    SUBCASE("it ends") { world.life.reset(); }
    SUBCASE("a person says so") {
        world.vetoes = wire::Vetoes::overridden;
        world.say(Goal::run, 4, 1h);
    }
    world.settle(300);
    CHECK(world.seen().state == State::running);
}

TEST_CASE("when the lease ends, each guest is treated as its policy says, at that instant") {
    struct Row {
        const char* why;
        WhenIsolated policy;
        std::vector<VmAction> actions;
        State state;
        std::vector<VmAction> when_it_returns;
    };
    const Row rows[] = {
        {"stopped, and started again",
         WhenIsolated::stop,
         {VmAction::destroy},
         State::absent,
         {VmAction::start}},
        {"paused, and resumed",
         WhenIsolated::pause,
         {VmAction::pause},
         State::paused,
         {VmAction::resume}},
        {"left alone", WhenIsolated::keep_running, {}, State::running, {}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        GuardWorld world;
        world.when_isolated = row.policy;
        world.say(Goal::run, 4, 5s);
        world.settle();
        world.done.clear();
        const Instant ends = after(world.duty.lease.read.now, 5s);
        CHECK(world.reconciler.next_step() <= ends);
        world.clock = ends.time_since_epoch() - 5ms;
        world.show();
        world.step();
        CHECK(world.done.empty());
        CHECK(world.reconciler.next_step() == ends);
        world.clock = ends.time_since_epoch();
        world.step();
        CHECK(world.done == row.actions);
        world.settle();
        CHECK(world.done == row.actions);
        CHECK(world.seen().state == row.state);
        world.done.clear();
        world.say(Goal::run, 4, 5s);
        world.settle();
        CHECK(world.done == row.when_it_returns);
        CHECK(world.reconciler.status(world.now()).failures.empty());
    }
}

TEST_CASE("what is done is not done again before it can be seen") {
    GuardWorld world;
    world.say(Goal::run, 4, 5s);
    world.settle();
    world.done.clear();
    world.blind = true;
    world.clock += 5s;
    for (int i = 0; i < 5; ++i) world.step();
    CHECK(world.done == std::vector{VmAction::destroy});
}

TEST_CASE("a guest that was just being started is ended with the lease") {
    GuardWorld world;
    world.holds = true;
    world.say(Goal::run, 4, 5s);
    world.settle();
    REQUIRE(world.done == std::vector{VmAction::start});
    CHECK(world.seen().state == State::starting);
    CHECK(world.reconciler.status(world.now()).guests == RunningVms::some);
    world.clock += 5s;
    world.step();
    CHECK(world.done == std::vector{VmAction::start, VmAction::destroy});
    CHECK(world.reconciler.answer({.uuid = web}, world.now()) == Error{"this node has no lease"});
}

TEST_CASE("a start takes its memory before the guest has a process") {
    GuardWorld world;
    world.xml.insert(world.xml.find("<devices>"), "<memory unit='MiB'>1024</memory>");
    world.holds = true;
    world.say(Goal::run, 4, 5s);
    world.settle();
    REQUIRE(world.done == std::vector{VmAction::start});
    const auto reported_mib = [&](ListedVm::RunState state, std::uint32_t available_mib) {
        world.clock += 1ms;
        Listing listing{.asked = world.now().now, .memory = {8192, available_mib}};
        listing.vms.push_back({.uuid = web, .name = "web", .run_state = state});
        world.reconciler.receive_listing(listing, world.now());
        return world.reconciler.status(world.now()).memory.available_mib;
    };
    CHECK(reported_mib(ListedVm::RunState::off, 3000) == 3000 - 1024);
    CHECK(reported_mib(ListedVm::RunState::off, 1000) == 0);
    CHECK(reported_mib(ListedVm::RunState::paused, 2000) == 2000);
}

TEST_CASE("what is to stop is asked, then made to, then given back for good") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.done.clear();
    world.say(Goal::stop, 4, 1h);
    world.settle();
    CHECK(world.done == std::vector{VmAction::shut_down});
    CHECK(world.seen().state == State::stopping);
    SUBCASE("it listens") { world.run_state = RunState::off; }
    SUBCASE("it does not") {
        world.clock += shutdown_grace_default;
        world.settle();
        CHECK(world.was(VmAction::destroy));
    }
    world.settle();
    CHECK(world.seen().state == State::gone);
    CHECK(world.seen().epoch == 4);
    CHECK(world.reconciler.status(world.now()).guests == RunningVms::none);
    world.done.clear();
    world.say(Goal::run, 4, 1h);
    world.settle();
    CHECK(world.done.empty());
    world.say(Goal::run, 5, 1h);
    world.settle();
    CHECK(world.done == std::vector{VmAction::start});
}

TEST_CASE("nothing is given back before it is noted") {
    GuardWorld world;
    world.records_fail = true;
    world.say(Goal::stop, 4, 1h);
    world.settle();
    CHECK(world.seen().state == State::stopping);
    CHECK(world.seen().why == "no space left");
    world.records_fail = false;
    world.settle(200);
    CHECK(world.seen().state == State::gone);
}

TEST_CASE("a guest found running is taken for what it is") {
    struct Row {
        const char* why;
        Goal goal;
        std::vector<VmAction> actions;
        State state;
        std::uint64_t epoch;
    };
    const Row rows[] = {
        {"the guard was restarted: ours", Goal::run, {}, State::running, 4},
        {"another boot owns it: it must not run",
         Goal::foreign,
         {VmAction::destroy},
         State::absent,
         0},
        {"nobody owns it: it is told, and runs", Goal::unowned, {}, State::running, 0},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        GuardWorld world;
        world.run_state = RunState::running;
        world.show();
        world.say(row.goal, 4);
        world.settle();
        CHECK(world.done == row.actions);
        CHECK(world.seen().state == row.state);
        CHECK(world.seen().epoch == row.epoch);
    }
}

TEST_CASE("an inquestd whose ledger lags does not end our guest") {
    GuardWorld world({{web, {5, RecordedState::started}}});
    world.run_state = RunState::running;
    world.show();
    world.say(Goal::foreign, 4);
    world.settle();
    CHECK(world.done.empty());
    CHECK(world.reconciler.status(world.now()).guests == RunningVms::some);
    SUBCASE("but the end of the lease does") {
        world.clock += 5s;
        world.settle();
        CHECK(world.done == std::vector{VmAction::destroy});
        return;
    }
    world.say(Goal::foreign, 6);
    world.settle();
    CHECK(world.done == std::vector{VmAction::destroy});
}

TEST_CASE("a new guard reports a crash only if a guard has seen the process") {
    struct Row {
        const char* why;
        std::vector<VmUuid> writers;
        RunState listed;
        int pid;
        std::size_t crashes;
    };
    const std::vector<Row> rows{
        {"the start has ended with the last guard", {}, RunState::off, 0, 0},
        {"the start goes on, and the hook refuses it", {}, RunState::running, 0, 0},
        {"the start has succeeded", {}, RunState::running, 7, 1},
        {"the last guard has seen it run", {web}, RunState::off, 0, 1},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        GuardWorld world;
        world.reconciler =
            Reconciler(libvirt_xml(), {{web, {4, RecordedState::started}}}, 1s, {}, row.writers);
        Listing listing{.asked = world.now().now, .hook = world.hook};
        listing.vms.push_back({web, "web", row.listed, true});
        listing.vms[0].pid = row.pid;
        world.reconciler.receive_listing(listing, world.now());
        world.say(Goal::run, 4, 1h);
        for (const std::size_t crashes : {row.crashes, row.crashes + 1}) {
            world.run_state = RunState::off;
            world.wait(5s);
            CHECK(world.run_state == RunState::running);
            CHECK(world.reconciler.status(world.now()).failures.size() == crashes);
        }
    }
}

TEST_CASE("a guest that ends by itself is started again, and waits longer each time") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.done.clear();
    world.run_state = RunState::off;
    world.settle(3);
    CHECK(world.done == std::vector{VmAction::start});
    const auto told = world.reconciler.status(world.now()).failures;
    REQUIRE(told.size() == 1);
    CHECK(told[0].what == VmFailure::What::crashed);
    CHECK(told[0].epoch == 4);
    CHECK(told[0].wall_seconds > 1'790'000'000);
    world.done.clear();
    world.run_state = RunState::off;
    world.settle(3);
    CHECK(world.done.empty());
    CHECK(world.seen().state == State::failed);
    world.settle(100);
    CHECK(world.done == std::vector{VmAction::start});
    world.duty.failures_acked = 1;
    world.say(Goal::run, 4, 1h);
    CHECK(world.reconciler.status(world.now()).failures.size() == 1);
}

TEST_CASE("a start that fails is told with its reason") {
    GuardWorld world;
    world.holds = true;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.finish(VmAction::start, Error{"unsupported configuration"});
    const auto presence = world.reconciler.status(world.now());
    REQUIRE(presence.failures.size() == 1);
    CHECK(presence.failures[0].what == VmFailure::What::start_failed);
    CHECK(presence.failures[0].why == "unsupported configuration");
}

TEST_CASE("a disk that somebody holds is a veto, and no failure") {
    GuardWorld world;
    world.holds = true;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.reconciler.done({VmAction::start, web,
                           ActionError{ActionError::Kind::locked, "Failed to get \"write\" lock"}},
                          world.now());
    world.settle();
    CHECK(world.seen().state == State::vetoed);
    CHECK(world.seen().why.find("in use") != std::string::npos);
    CHECK(world.reconciler.status(world.now()).failures.empty());
    world.clock += 5s;
    world.settle();
    CHECK(world.done == std::vector{VmAction::start, VmAction::start});
}

TEST_CASE("a hypervisor that is away says nothing against the guest that was to start") {
    GuardWorld world;
    world.holds = true;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.reconciler.done({.action = VmAction::start,
                           .uuid = web,
                           .error = ActionError{ActionError::Kind::unanswered, "it has gone"}},
                          world.now());
    CHECK(world.reconciler.status(world.now()).failures.empty());
    world.step();
    CHECK(world.done == std::vector{VmAction::start});
    world.clock += 1s;
    world.settle();
    CHECK(world.done == std::vector{VmAction::start, VmAction::start});
}

TEST_CASE("a hypervisor that is silent is no lost guest") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.done.clear();
    world.clock += 10s;
    world.reconciler.receive_listing(
        {.asked = world.now().now, .error = Error{"connection refused"}}, world.now());
    world.step();
    const auto presence = world.reconciler.status(world.now());
    CHECK(presence.guests == RunningVms::unknown);
    CHECK(presence.error == "connection refused");
    CHECK(presence.vms.at(0).state == State::unknown);
    CHECK(presence.failures.empty());
    CHECK(world.done.empty());
}

TEST_CASE("a guest whose storage did not answer is told, and tried again") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.done.clear();
    world.holds = true;
    world.run_state = RunState::io_error;
    world.settle();
    CHECK(world.seen().state == State::paused);
    CHECK(world.seen().storage == "vda");
    CHECK(world.done == std::vector{VmAction::resume});
    // It runs for a moment, which says nothing of its disk yet.
    world.run_state = RunState::running;
    world.settle();
    CHECK(world.seen().storage == "vda");
    CHECK(world.seen().state == State::paused);
    world.clock += storage_recovery_time;
    world.settle();
    CHECK(world.seen().state == State::running);
    CHECK(world.seen().storage.empty());
}

TEST_CASE("the guard calls a full storage full, until there is room") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.holds = world.is_storage_full = true;
    world.run_state = RunState::io_error;
    world.reconciler.examined_images({{wire::VmFault::What::full_pool, "vms is full", web}});
    world.settle();
    const auto remarks = [&] { return world.reconciler.status(world.now()).disk_report.remarks; };
    CHECK(world.seen().is_storage_full);
    CHECK(world.seen().why == "its storage is full");
    CHECK(remarks().at(0).what == wire::VmRemark::What::full_pool);
    world.failed_disk = unnamed_disk;
    world.is_storage_full = false;
    world.settle();
    CHECK(world.seen().is_storage_full);
    world.run_state = RunState::running;
    world.reconciler.examined_images({});
    world.clock += storage_recovery_time;
    world.settle();
    CHECK_FALSE(world.seen().is_storage_full);
    CHECK(remarks().empty());
    world.run_state = RunState::io_error;
    world.settle();
    CHECK_FALSE(world.seen().is_storage_full);
}

TEST_CASE("what a VM of another node is started from is here before it is needed") {
    GuardWorld world;
    world.run_state = RunState::off;
    world.marked = false;
    world.say(Goal::foreign, 4, 1h);
    CHECK_FALSE(world.reconciler.to_examine().has_value());
    world.settle();
    const auto vms = world.reconciler.to_examine();
    REQUIRE(vms.has_value());
    REQUIRE(vms->size() == 1);
    CHECK(vms->front().definition == xml_of(web));
    CHECK(vms->front().is_defined);
    world.say(Goal::run, 5, 1h);
    for (int i = 0; i < 5; ++i) CHECK(world.step().piece_requests.empty());
    CHECK(world.was(VmAction::start));
}

TEST_CASE("a domain loses its mark when it is guarded no more") {
    GuardWorld world;
    world.say(Goal::run, 4, 1h);
    world.settle();
    world.duty.vms.clear();
    world.reconciler.receive(world.duty, world.now());
    world.settle();
    CHECK_FALSE(world.was(VmAction::unmark));
    CHECK(world.reconciler.status(world.now()).guests == RunningVms::some);
    world.clock += 5s;
    world.step();
    CHECK(world.was(VmAction::unmark));
    world.settle();
    CHECK_FALSE(world.was(VmAction::destroy));
    CHECK(world.reconciler.status(world.now()).guests == RunningVms::none);
}

}  // namespace
}  // namespace inquest::vmguard::reconciler_test

// What a guard is told to see to, and what of its reports the others must agree on.
#include "heartbeat/guests/desired_state.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>

namespace inquest::guests::duties_test {
namespace {

using namespace inquest::test;

constexpr std::uint32_t kernel = 40;  ///< under which every member of these clusters runs
const ThisBoot n1{id(1), Incarnation(4), kernel};

VmsTold with_one() {
    VmsTold told;
    told.accept(guarded(1));
    return told;
}

std::string_view word(wire::VmGoal goal) {
    constexpr std::string_view words[] = {"run", "stop", "foreign", "unowned", "leave", "arrive"};
    return words[static_cast<std::size_t>(goal)];
}

wire::VmStatus seen(wire::VmState state, std::uint64_t epoch = 1) {
    return {.uuid = uuid(1), .epoch = epoch, .state = state, .why = "", .storage = ""};
}

}  // namespace

TEST_CASE("duties: what a VM is to this boot") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&)> happens;
        ThisBoot here;
        std::string_view goal;
    };
    const Row rows[] = {
        {"nobody has it", [](VmsTold&) {}, n1, "unowned"},
        {"this boot has it", [](VmsTold& told) { told.accept(given(1, 1)); }, n1, "run"},
        {"another node has it", [](VmsTold& told) { told.accept(given(1, 2)); }, n1, "foreign"},
        {"it shall be stopped",
         [](VmsTold& told) {
             told.accept(given(1, 1));
             told.accept(VmTargetSet{uuid(1), TargetRole::stopped});
         },
         n1, "stop"},
        {"it is wanted elsewhere",
         [](VmsTold& told) {
             told.accept(given(1, 1));
             told.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
         },
         n1, "leave"},
        {"it is wanted here, and not given up yet",
         [](VmsTold& told) {
             told.accept(given(1, 2));
             told.accept(VmTargetSet{uuid(1), TargetRole::running, id(1)});
         },
         n1, "arrive"},
        {"that member has died since: it runs on here",
         [](VmsTold& told) {
             told.accept(given(1, 1));
             told.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
             condemn(told.told);
         },
         n1, "run"},
        {"it could not be started here: another node may do better",
         [](VmsTold& told) {
             told.accept(given(1, 1));
             told.accept(failed(1, 1, 1000));
         },
         n1, "stop"},
        {"it crashed here: it is started here first",
         [](VmsTold& told) {
             told.accept(given(1, 1));
             told.accept(failed(1, 1, 1000, VmFailure::What::crashed));
         },
         n1, "run"},
        {"an older number of this very kernel had it: its guest may run still",
         [](VmsTold& told) { told.accept(given(1, 1)); },
         {id(1), Incarnation(5), kernel},
         "stop"},
        {"another kernel of this machine had it: its guest is gone with that",
         [](VmsTold& told) { told.accept(given(1, 1)); },
         {id(1), Incarnation(5), kernel + 1},
         "foreign"},
        {"and that is agreed on",
         [](VmsTold& told) {
             told.accept(given(1, 1));
             told.accept(IncarnationBegun{id(1), Incarnation(5), kernel + 1});
         },
         {id(1), Incarnation(5), kernel + 1},
         "unowned"},
        {"it is released",
         [](VmsTold& told) {
             told.accept(given(1, 1));
             told.accept(released(1, 1));
         },
         n1, "unowned"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold told = with_one();
        row.happens(told);
        CHECK(word(goal_of(told.told.state, told.vm(1), row.here)) == row.goal);
    }
}

TEST_CASE("duties: --keep-vms stops no VM that level 4 still lists as hibernated") {
    VmsTold told(3, 4);
    told.accept(guarded(1));
    told.accept(given(1, 1));
    told.accept(failed(1, 1, 100, VmFailure::What::saved));
    told.accept(MaintenanceSet{id(1), Maintenance::on, true});
    told.accept(LevelSet{5, "0.6"});
    CHECK(word(goal_of(told.told.state, told.vm(1), n1)) == "run");
    told.accept(MaintenanceSet{id(1), Maintenance::on, false});
    CHECK(word(goal_of(told.told.state, told.vm(1), n1)) == "stop");
}

TEST_CASE("duties: the backup of a stopped VM may finish, unless the cluster stops") {
    VmsTold told = with_one();
    told.accept(guarded(2));
    told.accept(given(1, 1));
    DefinitionDigests digests;
    const auto may_finish = [&] {
        return desired_state_of(told.told.state, n1, digests).vms.at(0).may_finish_backup;
    };
    CHECK_FALSE(may_finish());
    told.accept(VmTargetSet{uuid(1), TargetRole::stopped});
    CHECK(may_finish());
    told.accept(ClusterTargetSet{TargetRole::stopped});
    CHECK_FALSE(may_finish());
}

TEST_CASE("duties: all VMs are named, with their owner and what they are started from") {
    VmsTold told = with_one();
    VmSettings paused = vm_settings();
    paused.on_isolation = OnIsolation::pause;
    paused.probes = {"192.0.2.80"};
    told.accept(guarded(2, paused));
    told.accept(given(1, 2));
    DefinitionDigests digests;
    const wire::DesiredState duty = desired_state_of(told.told.state, n1, digests);
    CHECK((duty.member == id(1) && duty.node == "n1" && duty.incarnation == Incarnation(4)));
    CHECK_FALSE(duty.condemned);
    REQUIRE(duty.vms.size() == 2);
    CHECK((duty.vms[0].name == "vm1" && duty.vms[0].owner == "n2" && duty.vms[0].epoch == 1));
    CHECK((duty.vms[1].owner.empty() && duty.vms[1].epoch == 0));
    CHECK((duty.vms[0].ownership_index == told.vm(1).owner->index &&
           duty.vms[1].ownership_index == 0));
    CHECK(duty.vms[0].when_isolated == wire::WhenIsolated::stop);
    CHECK(duty.vms[1].when_isolated == wire::WhenIsolated::pause);
    CHECK(duty.vms[0].digest != duty.vms[1].digest);
    paused.probes = {"192.0.2.81"};
    told.accept(guarded(2, paused));
    CHECK(desired_state_of(told.told.state, n1, digests).vms[1].digest != duty.vms[1].digest);
}

TEST_CASE("duties: which guests may go on without a lease") {
    struct Row {
        const char* why;
        RunningVms guests;
        std::vector<wire::VmStatus> vms;
        bool outlive;
    };
    const wire::VmStatus keeps = seen(wire::VmState::running);
    wire::VmStatus other = keeps;
    other.uuid = uuid(2);
    const Row rows[] = {
        {"one that keeps running", RunningVms::some, {keeps}, true},
        {"and one that is to be stopped", RunningVms::some, {keeps, other}, false},
        {"one that nobody names", RunningVms::some, {}, false},
        {"none runs", RunningVms::none, {}, false},
        {"nobody knows", RunningVms::unknown, {keeps}, false},
        {"under another ownership", RunningVms::some, {seen(wire::VmState::running, 2)}, false},
    };
    VmsTold told;
    told.accept(FencePlanSet{id(1), plan({"bmc-n3"})});
    VmSettings settings = vm_settings();
    settings.on_isolation = OnIsolation::keep_running;
    told.accept(guarded(1, settings));
    told.accept(guarded(2));
    told.accept(given(1, 1));
    told.accept(given(2, 1));
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const wire::GuardStatus presence{.guests = row.guests, .vms = row.vms};
        CHECK(all_outlive_lease(told.told.state, presence, n1) == row.outlive);
    }
    // A storage cut leaves the power on.
    told.told.state.member(id(1))->fence = plan({"san"});
    CHECK_FALSE(
        all_outlive_lease(told.told.state, {.guests = RunningVms::some, .vms = {keeps}}, n1));
}

TEST_CASE("duties: a condemned boot is told so") {
    VmsTold told = with_one();
    condemn(told.told, 3);
    DefinitionDigests digests;
    CHECK(desired_state_of(told.told.state, {id(3), Incarnation(4), kernel}, digests).condemned);
    CHECK_FALSE(desired_state_of(told.told.state, n1, digests).condemned);
}

TEST_CASE("duties: what has ended is released by whoever owned it under this kernel") {
    struct Row {
        const char* why;
        wire::VmStatus seen;
        ThisBoot here;
        bool owed;
    };
    const Row rows[] = {
        {"it is gone", seen(wire::VmState::gone), n1, true},
        {"it runs", seen(wire::VmState::running), n1, false},
        {"it failed, and may be tried again", seen(wire::VmState::failed), n1, false},
        {"that ownership is over", seen(wire::VmState::gone, 2), n1, false},
        {"another node owns it", seen(wire::VmState::gone), {id(2), Incarnation(4), kernel}, false},
        {"an older number owned it",
         seen(wire::VmState::gone),
         {id(1), Incarnation(5), kernel},
         true},
        {"another kernel owned it",
         seen(wire::VmState::gone),
         {id(1), Incarnation(5), kernel + 1},
         false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold told = with_one();
        told.accept(given(1, 1));
        const auto release = release_of(told.vms(), row.seen, row.here);
        CHECK(release.has_value() == row.owed);
        if (release) CHECK(*release == released(1, 1));
    }
}

TEST_CASE("duties: a failure is told of the ownership that stands") {
    VmsTold told = with_one();
    told.accept(given(1, 1));
    wire::VmFailureReport failure{.number = 1,
                                  .uuid = uuid(1),
                                  .epoch = 1,
                                  .what = VmFailure::What::crashed,
                                  .wall_seconds = 1000,
                                  .why = "panic"};
    CHECK(failure_of(told.vms(), failure, n1) == failed(1, 1, 1000, VmFailure::What::crashed));
    told.accept(failed(1, 1, 1000, VmFailure::What::crashed));
    CHECK_MESSAGE(!failure_of(told.vms(), failure, n1), "a daemon that restarts tells it no twice");
    failure.wall_seconds = 1001;
    CHECK(failure_of(told.vms(), failure, n1));
    failure.epoch = 2;
    CHECK_FALSE(failure_of(told.vms(), failure, n1));
}

TEST_CASE("duties: a failure counts once if a guard of 0.5 reports it under two kinds") {
    using What = VmFailure::What;
    const auto is_new = [](What recorded, What reported) {
        VmsTold told = with_one();
        told.accept(given(1, 1));
        told.accept(failed(1, 1, 1000, recorded));
        const wire::VmFailureReport failure{
            .number = 1, .uuid = uuid(1), .epoch = 1, .what = reported, .wall_seconds = 1000};
        return failure_of(told.vms(), failure, n1).has_value();
    };
    CHECK_FALSE(is_new(What::shut_down, What::crashed));
    CHECK_FALSE(is_new(What::crashed, What::shut_down));
    CHECK_FALSE(is_new(What::missing_prerequisite, What::start_failed));
    CHECK_FALSE(is_new(What::start_failed, What::missing_prerequisite));
    CHECK(is_new(What::crashed, What::start_failed));
}

}  // namespace inquest::guests::duties_test

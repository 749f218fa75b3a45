// The rules for moves, for what uses a restart, and for names and options.
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::moves_test {
namespace {

using What = VmFailure::What;

struct Owned : VmsTold {
    explicit Owned(Level level = supported_level) : VmsTold(3, level) {
        accept(guarded(1));
        accept(given(1, 1));
    }
    VmMoveFailed move_failed() const {
        return {uuid(1), id(1), Incarnation(4), 1, vm(1).move.index, FailedMove::Cause::error,
                "no"};
    }
    std::string_view tell_as_owner(ClusterEntry::Body body) {
        ClusterEntry said = entry(std::move(body));
        said.asked_by = id(1);
        return word(apply(told.state, told.state.index + 1, said, {}));
    }
};

TEST_CASE("moves: only the owner ends a move, since the target may hold the only copy") {
    Owned cluster;
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    const VmMoveFailed first = cluster.move_failed();
    CHECK(cluster.tell(VmTargetSet{uuid(1), TargetRole::running, id(3)}) == "moving");
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running});
    CHECK(cluster.vm(1).move.is_cancelled);
    CHECK(cluster.vm(1).destination == id(2));
    CHECK(cluster.tell_as_owner(first) == "accepted");
    CHECK(cluster.vm(1).destination == no_member_id);
    CHECK(cluster.vm(1).failed_move == FailedMove{id(2), FailedMove::Cause::error, "no"});
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
    CHECK_FALSE(cluster.vm(1).failed_move);
    CHECK_MESSAGE(cluster.tell_as_owner(first) == "already", "a late report ends no later move");
    condemn(cluster.told);
    CHECK(cluster.vm(1).failed_move->why == "n3 was lost");
}

TEST_CASE("moves: the target of a move is not removed, but at level 2") {
    for (const Level level : {Level{2}, supported_level}) {
        Owned cluster(level);
        cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
        CHECK(cluster.tell(Removed{id(2), key(9)}) == (level > 2 ? "moving" : "accepted"));
    }
}

TEST_CASE("level 2: a request replaces a move at once") {
    Owned cluster(2);
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
    CHECK(cluster.vm(1).move == VmMove{});
    CHECK(cluster.tell(VmTargetSet{.uuid = uuid(1), .destination = id(2), .is_live_only = true}) ==
          "old-level");
}

TEST_CASE("restarts: a missing thing and a person's action use none, and push no failure out") {
    Owned cluster;
    for (std::int64_t second = 1; second <= 3; ++second)
        cluster.accept(failed(1, 1, second, What::crashed));
    for (std::int64_t second = 4; second < 20; ++second) {
        for (const What what : {What::shut_down, What::missing_prerequisite, What::destroyed,
                                What::reverted, What::rebooted, What::saved, What::undefined})
            cluster.accept(failed(1, 1, second, what));
    }
    CHECK(recent_failures(cluster.vm(1)) == 3);
    CHECK(cluster.vm(1).target_role == TargetRole::running);
    cluster.accept(failed(1, 1, 20, What::crashed));
    CHECK(has_given_up(cluster.vm(1)));
}

TEST_CASE("level 2: a shutdown uses a restart") {
    Owned old(2);
    old.accept(failed(1, 1, 1, What::shut_down));
    CHECK(recent_failures(old.vm(1)) == 1);
}

TEST_CASE("restarts: a stricter limit counts at the next failure, and at once at level 3") {
    for (const Level level : {Level{3}, supported_level}) {
        for (const RestartLimit limit : {RestartLimit{0, 1h}, RestartLimit{3, 24h}}) {
            Owned cluster(level);
            for (const std::int64_t second : {1, 2, 9000, 9001})
                cluster.accept(failed(1, 1, second, What::crashed));
            VmGuarded change{.uuid = uuid(1), .name = "vm1", .keeps_definition = true};
            change.settings.restarts = limit;
            cluster.accept(change);
            CHECK(has_given_up(cluster.vm(1)) == (level == 3));
            cluster.accept(failed(1, 1, 9002, What::crashed));
            change.settings.priority = 1;
            cluster.accept(change);
            CHECK(has_given_up(cluster.vm(1)));
        }
    }
}

TEST_CASE("restarts: crashes and health checks keep their own records") {
    Owned cluster;
    for (std::int64_t second = 1; second <= 20; ++second) {
        cluster.accept(failed(1, 1, second, What::unhealthy));
        cluster.accept(failed(1, 1, second, What::crashed));
        CHECK(has_given_up(cluster.vm(1)) == (second > 3));
    }
    CHECK(recent_failures(cluster.vm(1)) == vm_failures_max);
    CHECK(cluster.vm(1).failures.size() == vm_failures_max + health_restarts_max);
}

TEST_CASE("level 3: a failed health check uses a restart") {
    Owned old(3);
    old.accept(failed(1, 1, 1, What::unhealthy));
    CHECK(recent_failures(old.vm(1)) == 1);
}

TEST_CASE("startup: a platform's order counts, unless an option overrides it") {
    const VmStartupChanged change{uuid(1), {.order = 1, .up_seconds = 5}};
    CHECK(Owned(3).tell(change) == "old-level");
    Owned cluster;
    cluster.accept(change);
    const GuardedVm& first = cluster.vm(1);
    GuardedVm second = first;
    second.uuid = uuid(2);
    const ClusterState state;
    CHECK(starts_before(state, first, second));
    CHECK_FALSE(starts_before(state, second, first));
    second.owner->member = id(2);
    CHECK_FALSE(starts_before(state, first, second));
    second.startup.order = 2;
    CHECK(starts_before(state, first, second));
    SUBCASE("--priority") { ++second.settings.priority; }
    SUBCASE("--after") { set_service_options(second.settings, {.after = {uuid(3)}}); }
    CHECK_FALSE(starts_before(state, first, second));
}

TEST_CASE("startup: a VM that has just failed over still leads those of its old node") {
    Owned cluster;
    cluster.accept(VmStartupChanged{uuid(1), {.order = 1, .up_seconds = 5}});
    GuardedVm first = cluster.vm(1);
    GuardedVm second = first;
    second.uuid = uuid(2);
    second.owner.reset();
    SUBCASE("without an order") { second.startup = {}; }
    SUBCASE("with the same order") {}
    first.owner->member = id(2);
    const ClusterState state;
    first.last_node = second.last_node = no_member_id;
    CHECK_FALSE(starts_before(state, first, second));
    first.last_node = second.last_node = id(1);
    CHECK(starts_before(state, first, second));
    first.progress = StartProgress{0, false};
    CHECK(starts_before(state, first, second));
    first.progress = StartProgress{5, false};
    CHECK_FALSE(starts_before(state, first, second));
}

TEST_CASE("progress: it outlasts a migration, and no new start") {
    const VmProgressed report{uuid(1), id(1), Incarnation(4), 1, StartProgress{20, true}};
    CHECK(Owned(3).tell(report) == "old-level");
    Owned cluster;
    cluster.accept(report);
    SUBCASE("a crash") {
        cluster.accept(failed(1, 1, 1, What::crashed));
        CHECK_FALSE(cluster.vm(1).progress);
    }
    SUBCASE("a start on another node") {
        cluster.accept(released(1, 1, 1));
        cluster.accept(given(1, 2, 2));
        CHECK(cluster.tell(report) == "not-owner");
        CHECK_FALSE(cluster.vm(1).progress);
    }
    SUBCASE("a migration") {
        cluster.accept(VmReleased{uuid(1), id(1), Incarnation(4), 1, "", id(2)});
        cluster.accept(given(1, 2, 2));
        CHECK(cluster.vm(1).progress == report.progress);
    }
}

TEST_CASE("restarts: a stop by a user of the hypervisor keeps the VM off, whatever its options") {
    Owned cluster;
    cluster.accept(failed(1, 1, 1, What::started));
    CHECK(cluster.vm(1).target_role == TargetRole::running);
    cluster.accept(failed(1, 1, 2, What::stopped));
    CHECK(cluster.vm(1).target_role == TargetRole::stopped);
    CHECK(recent_failures(cluster.vm(1)) == 0);
}

TEST_CASE(
    "options: they change without the definition, and stay-off stops a VM that was shut down") {
    Owned cluster;
    VmGuarded options{.uuid = uuid(1), .name = "vm1", .keeps_definition = true};
    set_option(options.settings, "on_shutdown", "stay-off");
    set_option(options.settings, "migration_timeout_s", "90");
    cluster.accept(options);
    CHECK(cluster.vm(1).settings.definition.text() == "<domain/>");
    CHECK(cluster.vm(1).settings.memory_mib == 1024);
    CHECK(migration_timeout(cluster.vm(1).settings) == 90s);
    CHECK(migration_timeout(vm_settings()) == 330s);
    cluster.accept(failed(1, 1, 1, What::crashed));
    CHECK(cluster.vm(1).target_role == TargetRole::running);
    cluster.accept(failed(1, 1, 2, What::shut_down));
    CHECK(cluster.vm(1).target_role == TargetRole::stopped);
}

TEST_CASE("names: a VM can be renamed and have 255 bytes, but not at level 2") {
    for (const Level level : {Level{2}, supported_level}) {
        Owned cluster(level);
        cluster.accept(guarded(2));
        VmGuarded renamed = guarded(1);
        renamed.name = "vm2";
        CHECK(cluster.tell(renamed) == "vm-name-taken");
        renamed.name = "Windows 10";
        CHECK(cluster.tell(renamed) == (level > 2 ? "accepted" : "uuid-taken"));
        renamed.name = std::string(255, 'y');
        CHECK(cluster.tell(renamed) == (level > 2 ? "accepted" : "old-level"));
    }
}

}  // namespace
}  // namespace inquest::test::moves_test

// A fence for lost storage goes on only while it helps.
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/placement/remedy.hpp"
#include "tests/unit/placement/service.hpp"

namespace inquest::test::remedy_fence_test {
namespace {

/// The disk of vm1 hangs on n3, and n2 reads it.
struct Scene : Service {
    Scene() {
        add(1, 3, {.on_storage_loss = OnStorageLoss::recover});
        report(3, Fact::storage_hung, 1, "/srv");
        report(2, Fact::storage_readable, 1);
    }

    void needs(int reporter, std::uint32_t member, const std::string& why) {
        placement::Findings all = *host(reporter).findings;
        all.push_back({Fact::needs_member, why, member});
        host(reporter).findings = std::make_shared<const placement::Findings>(all);
    }
    bool helps() { return placement::helps_to_fence(told.state, hosts, host(3), wall); }
    AgreedMember& owner() { return *told.state.member(id(3)); }
};

}  // namespace

TEST_CASE("storage fence: each condition counts after the condemnation too") {
    Scene scene;
    REQUIRE(scene.recover() == "fence");
    CHECK(scene.owner().condemnation->requested_by.empty());
    scene.host(2).age = 4s;
    CHECK(scene.helps());
    SUBCASE("the storage returns") { scene.host(3).findings.reset(); }
    SUBCASE("the other node loses it too") { scene.host(2).findings.reset(); }
    SUBCASE("its report is stale") { scene.host(2).age = 6s; }
    SUBCASE("the VM no longer fits") { scene.host(2).resources.memory.available_mib = 0; }
    SUBCASE("a person disarms") { scene.told.accept(ArmedSet{Armed::no}); }
    SUBCASE("a person stops the VM") { scene.accept(VmTargetSet{uuid(1), TargetRole::stopped}); }
    SUBCASE("the option changes") { scene.add(1, 0, {.on_storage_loss = OnStorageLoss::report}); }
    SUBCASE("an unguarded VM starts") { scene.host(3).resources.unguarded_vms = 1; }
    SUBCASE("Inquest needs the node") { scene.host(3).is_vote_needed = true; }
    SUBCASE("Ceph needs the node") { scene.needs(2, 3, "Ceph cannot spare n3"); }
    CHECK_FALSE(scene.helps());
}

TEST_CASE("storage fence: one node must have counted the votes, and none may object") {
    Scene scene;
    scene.needs(2, 0, "Ceph is silent");
    CHECK(scene.recover().ends_with("Ceph is silent"));
    scene.report(1, Scene::Fact::storage_readable, 1);
    scene.needs(1, 2, "Ceph cannot spare n2");
    CHECK(scene.helps());
    scene.needs(2, 3, "corosync cannot spare n3");
    CHECK(scene.recover().ends_with("corosync cannot spare n3"));
}

TEST_CASE("storage fence: the leftover copy of a stopped VM does not hold it back") {
    Scene scene;
    scene.add(2, 0);
    scene.host(3).resources.copies = {uuid(2)};
    CHECK_FALSE(scene.helps());
    scene.accept(VmTargetSet{uuid(2), TargetRole::stopped});
    CHECK(scene.helps());
}

TEST_CASE("storage fence: a VM that no other node reads holds it back until it is stopped") {
    Scene scene;
    scene.add(2, 3, {.on_storage_loss = OnStorageLoss::recover});
    scene.report(3, Scene::Fact::storage_hung, 2, "/srv");
    CHECK_FALSE(scene.helps());
    const auto plan = placement::plan_recovery(scene.told.state, scene.hosts, scene.wall);
    CHECK(std::ranges::any_of(plan.troubles, [](const placement::Trouble& trouble) {
        return trouble.blocker.ends_with("stop vm2 to free the others");
    }));
    scene.accept(VmTargetSet{uuid(2), TargetRole::stopped});
    CHECK(scene.recover() == "fence");
}

TEST_CASE("storage fence: an acquitted host can be condemned again at once") {
    Scene scene;
    scene.owner().failures = {scene.wall};
    REQUIRE(scene.recover() == "fence");
    scene.told.accept(Acquitted{id(3), scene.owner().condemnation->index});
    CHECK(scene.recover() == "fence");
}

TEST_CASE("storage fence: it limits only other fences for lost storage") {
    Scene scene;
    ClusterState& state = scene.told.state;
    state.storm = {.limit = 1, .window = 10min};
    REQUIRE(scene.recover() == "fence");
    count_fence(state, scene.owner(), scene.wall);
    CHECK_FALSE(is_storm_active(state, 0, scene.wall, std::nullopt));
    CHECK_FALSE(are_storage_fences_limited(state, scene.owner(), scene.wall));
    CHECK(are_storage_fences_limited(state, *state.member(id(1)), scene.wall + 599));
    CHECK_FALSE(are_storage_fences_limited(state, *state.member(id(1)), scene.wall + 600));
    state.storm.limit = 2;
    CHECK_FALSE(are_storage_fences_limited(state, *state.member(id(1)), scene.wall));
    state.fences.push_back({1, id(2), scene.wall});
    CHECK(are_storage_fences_limited(state, *state.member(id(1)), scene.wall));
}

TEST_CASE("storage fence: three earlier moves keep no VM down") {
    Scene scene;
    scene.told.state.vms.vm(uuid(1))->automatic_moves.assign(
        3, {MoveCause::storage, id(1), id(3), scene.wall});
    CHECK(scene.recover() == "fence");
}

TEST_CASE("storage fence: a VM that cannot begin neither holds it back nor justifies it") {
    Scene scene;
    scene.add(2, 3);
    scene.report(3, Scene::Fact::storage_doubtful, 2, "/srv");
    CHECK_FALSE(scene.helps());
    scene.report(3, Scene::Fact::storage_unreadable, 2, "/srv");
    CHECK(scene.recover() == "fence");
    scene.report(2, Scene::Fact::storage_readable, 2);
    scene.accept(VmTargetSet{uuid(1), TargetRole::stopped});
    CHECK_FALSE(scene.helps());
}

}  // namespace inquest::test::remedy_fence_test

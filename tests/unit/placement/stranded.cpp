// An owner without ledger and storage is fenced only where no guest loses by it.
#include "heartbeat/placement/stranded.hpp"

#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/placement/remedy.hpp"
#include "tests/unit/placement/service.hpp"

namespace inquest::test::stranded_test {
namespace {

/// The disk of vm1 hangs on n3, and n2 reads it.
struct Scene : Service {
    Scene() {
        told.accept(RecoveryPolicySet{{.on_storage_loss = OnStorageLoss::recover,
                                       .on_network_loss = OnNetworkLoss::recover}});
        add(1, 3);
        host(3).is_stranded = true;
        report(3, Fact::storage_hung, 1, "/srv");
        report(2, Fact::storage_readable, 1);
    }

    bool says_so(std::uint16_t unguarded = 0) {
        return placement::is_stranded(told.state, id(3),
                                      {.running = {uuid(1), uuid(2)},
                                       .findings = *host(3).findings,
                                       .unguarded_vms = unguarded});
    }
    bool helps() { return placement::helps_to_fence(told.state, hosts, host(3), wall); }
};

}  // namespace

TEST_CASE("stranded: an owner says so only if none of its guests may serve") {
    Scene scene;
    CHECK(scene.says_so());
    SUBCASE("not before the timeout") {
        scene.host(3).findings.reset();
        scene.report(3, Scene::Fact::storage_doubtful, 1);
        CHECK_FALSE(scene.says_so());
    }
    SUBCASE("not for a VM that is only to be reported") {
        scene.add(1, 0, {.on_storage_loss = OnStorageLoss::report});
        CHECK_FALSE(scene.says_so());
    }
    SUBCASE("a VM that is down loses nothing") {
        scene.add(3, 3);
        CHECK(scene.says_so());
    }
    SUBCASE("a VM with its storage must be unreachable") {
        scene.add(2, 3);
        CHECK_FALSE(scene.says_so());
        scene.report(3, Scene::Fact::unreachable, 2);
        CHECK(scene.says_so());
    }
    SUBCASE("unguarded guests count even without that uplink, since they may use another") {
        CHECK_FALSE(scene.says_so(1));
        scene.report(3, Scene::Fact::no_uplink, 1);
        CHECK_FALSE(scene.says_so(1));
        scene.told.state.recovery->fence_unguarded = true;
        CHECK(scene.says_so(1));
    }
}

TEST_CASE("stranded: the coordinator fences only where that helps") {
    Scene scene;
    CHECK(scene.helps());
    SUBCASE("the report is old") { scene.host(2).age = 3s; }
    SUBCASE("no VM fits") { scene.host(2).resources.memory.available_mib = 0; }
    SUBCASE("no node reads a second VM") { scene.add(2, 3); }
    SUBCASE("a network has just returned") { scene.host(3).is_storage_awaited = true; }
    SUBCASE("another voter is about to leave") { scene.host(3).is_vote_needed = true; }
    CHECK_FALSE(scene.helps());
}

TEST_CASE("stranded: a stored log below level 4 has no such entry") {
    Scene scene;
    ClusterState& state = scene.told.state;
    const Condemned entry = lost_storage_condemnation(state, *state.member(id(3)), scene.wall);
    CHECK(check_lost_storage(state, entry) == EntryRefusal::none);
    state.level = 3;
    CHECK(check_lost_storage(state, entry) == EntryRefusal::malformed);
}

}  // namespace inquest::test::stranded_test

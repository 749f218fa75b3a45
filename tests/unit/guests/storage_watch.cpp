// Nodes whose guests' disks do not answer: what is said of them, and when.
#include "heartbeat/guests/storage_watch.hpp"

#include "heartbeat/guests/vm_findings.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::guests::storage_watch_test {
namespace {

using namespace inquest::test;

const Instant start = Instant{} + 1h;

/// Two VMs of three members, each of whom says which disks fail it: of `vm1`, of `vm2`.
struct Scene {
    VmsTold told;
    VmView view;
    bool is_full = false;

    Scene() {
        told.accept(guarded(1));
        told.accept(guarded(2));
    }
    void tell(int number, const std::string& first, const std::string& second = "") {
        wire::HypervisorReport sight{.incarnation = Incarnation(4), .ready = true, .error = ""};
        for (const auto& [vm, storage] : {std::pair(1, first), std::pair(2, second)})
            sight.vms.push_back({.uuid = uuid(vm),
                                 .epoch = 1,
                                 .state = wire::VmState::paused,
                                 .why = "",
                                 .storage = storage,
                                 .is_storage_full = is_full && !storage.empty()});
        view.take(id(number), sight, start);
    }
    std::string trouble(int number, Duration later = 0s) const {
        return storage_error(told.told.state, view, id(number), start + later);
    }
};

}  // namespace

TEST_CASE("storage: what is said of a node names the disk and what to do") {
    Scene scene;
    CHECK(scene.trouble(3).empty());
    scene.tell(3, "", "");
    CHECK(scene.trouble(3).empty());
    scene.tell(3, "vda");
    CHECK(scene.trouble(3) ==
          "storage: disk vda of vm1 does not answer: `inquest maintenance on n3` has its VMs run "
          "elsewhere; if reads hang, only `inquest fence off n3` does");
    scene.tell(3, "vda", "vdb");
    CHECK(scene.trouble(3).starts_with(
        "storage: disk vda of vm1 and disks of 1 other VMs do not answer"));
    CHECK(scene.trouble(1).empty());
    scene.tell(1, "", "vda");
    // Then another node would help nobody.
    CHECK(scene.trouble(3).ends_with(", as on n1: see to the storage itself"));
    CHECK(scene.trouble(3, 1min).empty());
}

TEST_CASE("storage: a VM that has left is no fault of its old node") {
    Scene scene;
    scene.told.accept(given(1, 3));
    scene.tell(3, "vda");
    CHECK_FALSE(scene.trouble(3).empty());
    scene.told.accept(released(1, 3, 1));
    scene.told.accept(given(1, 2, 2));
    CHECK(scene.trouble(3).empty());
}

TEST_CASE("storage: a full one is called full, and the remedy is to make room") {
    Scene scene;
    scene.told.accept(given(1, 3));
    const ClusterState& state = scene.told.told.state;
    const auto found = [&] {
        return findings_of(state, scene.view, *state.vms.vm(uuid(1)), start);
    };
    scene.is_full = true;
    scene.tell(3, "vda");
    CHECK(scene.trouble(3) ==
          std::string("storage: disk vda of vm1 is on a full storage: ") + full_storage_remedy);
    CHECK(found().at(0).kind == "storage-full");
    scene.tell(3, "");
    CHECK(found().empty());
    scene.view.take_disk_report(
        id(3), {.remarks = {{uuid(1), wire::VmRemark::What::full_pool, "the pool vms is full"}}},
        start);
    CHECK(found().at(0).kind == "storage-full");
}

TEST_CASE("storage: each change is told once") {
    Scene scene;
    StorageWatch watch;
    const auto changes = [&](Duration later = 0s) {
        std::vector<std::string> nodes;
        for (const auto& change :
             watch.update_from(scene.told.told.state, scene.view, start + later))
            nodes.push_back(change.node + (change.error.empty() ? " well" : " ill"));
        return nodes;
    };
    CHECK(changes().empty());
    scene.tell(3, "vda");
    CHECK(changes() == std::vector<std::string>{"n3 ill"});
    scene.tell(3, "vda", "vdb");
    CHECK(changes().empty());
    scene.tell(3, "");
    CHECK(changes() == std::vector<std::string>{"n3 well"});
    scene.tell(3, "vda");
    CHECK(changes() == std::vector<std::string>{"n3 ill"});
    // It says nothing any more.
    CHECK(changes(1min) == std::vector<std::string>{"n3 well"});
}

}  // namespace inquest::guests::storage_watch_test

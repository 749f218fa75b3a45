// What the guard keeps of VMs that come and go.
#include "tests/unit/vmguard/tree.hpp"
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/libvirt/replaced_definitions.hpp"

#include <doctest/doctest.h>

#include <ctime>
#include <filesystem>
#include <iterator>
#include <string>

namespace inquest::vmguard::growth_test {
namespace {

void remove_from_ledger_for_an_hour(GuardWorld& world) {
    world.duty.vms.clear();
    world.reconciler.receive(world.duty, world.now());
    world.settle();
    world.clock += 1h;
    world.settle();
}

TEST_CASE("growth: a deleted VM is dropped, and its ended ownership still never starts") {
    GuardWorld world({{web, {5, RecordedState::ended}}});
    world.say(wire::VmGoal::unowned, 5);
    world.settle();
    remove_from_ledger_for_an_hour(world);
    CHECK(!world.reconciler.knows(web));
    world.say(wire::VmGoal::run, 5);
    world.settle();
    CHECK(!world.was(VmAction::start));
    world.say(wire::VmGoal::run, 6);
    world.settle();
    CHECK(world.was(VmAction::start));
}

TEST_CASE("growth: a VM is kept while it has a domain, or its writes may land") {
    GuardWorld world;
    world.say(wire::VmGoal::run, 5);
    world.settle();
    world.pending_writes = Error{"the storage hangs"};
    remove_from_ledger_for_an_hour(world);
    CHECK(world.reconciler.knows(web));
    world.run_state.reset();
    remove_from_ledger_for_an_hour(world);
    CHECK(world.reconciler.knows(web));
    world.pending_writes.reset();
    world.clock += 1min;
    remove_from_ledger_for_an_hour(world);
    CHECK(!world.reconciler.knows(web));
}

TEST_CASE("growth: each VM keeps its newest replaced definitions, without repeats") {
    const storage::Tree tree;
    const std::filesystem::path folder = tree.root / "replaced";
    REQUIRE(!save_replaced_definition(folder, "web.2", "another VM", 100));
    for (std::time_t now = 100; now < 160; ++now)
        REQUIRE(!save_replaced_definition(folder, "web", std::to_string(now / 2), now));
    CHECK(std::distance(std::filesystem::directory_iterator(folder), {}) ==
          replaced_definitions_max + 1);
    for (const char* name : {"web.2.100.xml", "web.120.xml", "web.158.xml"})
        CHECK(std::filesystem::exists(folder / name));
}

}  // namespace
}  // namespace inquest::vmguard::growth_test

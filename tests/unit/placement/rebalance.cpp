// The moves of `inquest vm rebalance`.
#include "heartbeat/placement/rebalance.hpp"

#include "tests/unit/placement/service.hpp"

#include <set>
#include <string>

namespace inquest::test::rebalance_test {
namespace {

using Fact = Service::Fact;

/// Three empty hosts of 8 GiB.
struct Uneven : Service {
    Uneven() {
        for (placement::Host& one : hosts) one.resources.memory = {8192, 8192};
    }

    GuardedVm& run(int number, int member, std::uint32_t mib, const ServiceOptions& options = {}) {
        add(number, member, options);
        host(member).resources.memory.available_mib -= mib;
        running.insert(uuid(number));
        GuardedVm& added = *told.state.vms.vm(uuid(number));
        added.settings.memory_mib = mib;
        return added;
    }

    std::string moves() const {
        std::string text;
        for (const auto& move : placement::plan_rebalance(told.state, hosts, running))
            text += vms().vm(move.vm)->name + "->n" + std::to_string(move.to.value) + " ";
        return text;
    }

    std::set<VmUuid> running;
};

}  // namespace

TEST_CASE("rebalance: the VMs of one node are shared out") {
    Uneven cluster;
    for (int vm = 1; vm <= 6; ++vm) cluster.run(vm, 1, 1024);
    CHECK(cluster.moves() == "vm1->n2 vm2->n3 vm3->n2 vm4->n3 ");
    const auto plan = placement::plan_rebalance(cluster.told.state, cluster.hosts, cluster.running);
    CHECK(plan.at(1).from_percent == 62);
    CHECK(plan.at(1).to_percent == 0);
}

TEST_CASE("rebalance: the move that helps most comes first") {
    Uneven cluster;
    cluster.run(1, 1, 512);
    cluster.run(2, 1, 2048);
    cluster.run(3, 1, 1024);
    CHECK(cluster.moves() == "vm2->n2 vm1->n3 ");
}

TEST_CASE("rebalance: no move only shifts the load, or gains next to nothing") {
    Uneven cluster;
    cluster.run(1, 1, 4096);
    CHECK(cluster.moves().empty());
    cluster.run(2, 2, 128);
    cluster.run(3, 2, 128);
    CHECK(cluster.moves().empty());
}

TEST_CASE("rebalance: what unguarded guests use or may take counts") {
    Uneven cluster;
    cluster.run(1, 1, 1024);
    cluster.run(2, 1, 1024);
    SUBCASE("used") { cluster.host(2).resources.memory.available_mib = 4096; }
    SUBCASE("promised") { cluster.host(2).resources.memory.committed_mib = 4096; }
    SUBCASE("not known") { cluster.host(2).resources.memory = {}; }
    CHECK(cluster.moves() == "vm1->n3 ");
}

TEST_CASE("rebalance: a node that placement avoids gets no VM") {
    Uneven cluster;
    cluster.run(1, 1, 1024, {.spread = "web"}).settings.group = "db";
    cluster.run(2, 1, 1024);
    cluster.running.erase(uuid(2));
    REQUIRE(cluster.moves() == "vm1->n2 ");
    GuardedVm& vm = *cluster.told.state.vms.vm(uuid(1));
    SUBCASE("--nodes") { vm.settings.allowed = {id(1), id(3)}; }
    SUBCASE("--group") { cluster.run(3, 2, 16).settings.group = "db"; }
    SUBCASE("--spread") { cluster.run(3, 2, 16, {.spread = "web"}); }
    SUBCASE("--prefer") { set_preferred_nodes(vm.settings, {id(3), id(1)}); }
    SUBCASE("a failed move") { vm.failed_targets = {id(2)}; }
    SUBCASE("not ready") { cluster.host(2).resources.ready = false; }
    SUBCASE("silent") { cluster.host(2).age = 1min; }
    SUBCASE("no bridge") { cluster.report(2, Fact::missing, 1); }
    SUBCASE("no uplink") { cluster.report(2, Fact::no_uplink, 1, "br0"); }
    SUBCASE("no connection") {
        cluster.host(1).findings = std::make_shared<const placement::Findings>(
            placement::Findings{{Fact::no_connection, "refused", 2}});
    }
    CHECK(cluster.moves() == "vm1->n3 ");
}

TEST_CASE("rebalance: some VMs stay where they are") {
    Uneven cluster;
    cluster.run(1, 1, 1024);
    cluster.run(2, 1, 1024);
    cluster.run(3, 1, 16, {.together = "shop"});
    cluster.running.erase(uuid(3));
    REQUIRE(cluster.moves() == "vm1->n2 ");
    GuardedVm& vm = *cluster.told.state.vms.vm(uuid(1));
    SUBCASE("only a restart moves it") { cluster.report(1, Fact::needs_restart, 1, "a device"); }
    SUBCASE("a backup locks it") { cluster.report(1, Fact::has_job, 1); }
    SUBCASE("it does not run") { cluster.running.erase(uuid(1)); }
    SUBCASE("its disk hangs") { cluster.report(1, Fact::storage_hung, 1, "/srv"); }
    SUBCASE("huge pages") { cluster.report(1, Fact::huge_pages, 1, "2M"); }
    SUBCASE("it returns after maintenance") { vm.home = id(3); }
    SUBCASE("--failback") { set_service_options(vm.settings, {.failback = true}); }
    SUBCASE("--together") { set_service_options(vm.settings, {.together = "shop"}); }
    CHECK(cluster.moves() == "vm2->n2 ");
}

TEST_CASE("rebalance: the only room for a large VM stays free") {
    Uneven cluster;
    cluster.run(1, 1, 6656);
    for (int vm = 2; vm <= 7; ++vm) cluster.run(vm, 2, 1024);
    CHECK(cluster.moves() == "vm2->n3 ");
}

TEST_CASE("rebalance: nothing is planned while a VM moves") {
    Uneven cluster;
    for (int vm = 1; vm <= 6; ++vm) cluster.run(vm, 1, 1024);
    cluster.accept(VmTargetSet{uuid(6), TargetRole::running, id(2)});
    CHECK(cluster.moves().empty());
}

TEST_CASE("rebalance: the list is short") {
    Uneven cluster;
    for (int vm = 1; vm <= 60; ++vm) cluster.run(vm, 1, 128);
    CHECK(placement::plan_rebalance(cluster.told.state, cluster.hosts, cluster.running).size() ==
          placement::balancing_moves_max);
}

}  // namespace inquest::test::rebalance_test

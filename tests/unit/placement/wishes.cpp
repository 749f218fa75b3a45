// The order of starts, and the wishes for placement.
#include "heartbeat/placement/start_order.hpp"
#include "tests/unit/placement/service.hpp"

namespace inquest::test::wishes_test {

using Fact = Service::Fact;

TEST_CASE("order: a VM waits for those of its --after") {
    Service cluster;
    cluster.add(2, 3, {.health = "agent"});
    cluster.add(1, 0, {.after = {uuid(2)}});
    cluster.report(3, Fact::is_running, 2);
    CHECK(cluster.start().empty());
    SUBCASE("until they are healthy") {
        cluster.report(3, Fact::is_healthy, 2);
        CHECK(cluster.start() == "vm1 n1");
        CHECK_FALSE(cluster.vm(1).is_started_early);
    }
    SUBCASE("or until its time is over") {
        CHECK(cluster.start({uuid(1)}) == "vm1 n1");
        CHECK(cluster.vm(1).is_started_early);
    }
}

TEST_CASE("order: a VM does not wait for one that is not on its way up") {
    Service cluster;
    cluster.add(2, 0);
    cluster.add(1, 0, {.after = {uuid(2)}});
    GuardedVm& needed = *cluster.told.state.vms.vm(uuid(2));
    needed.settings.allowed = {id(3)};
    cluster.host(3).resources.ready = false;
    CHECK(cluster.start().empty());
    SUBCASE("stopped") { needed.target_role = TargetRole::stopped; }
    SUBCASE("given up") { needed.failures.resize(4); }
    SUBCASE("too large") {
        cluster.host(3).resources.ready = true;
        needed.settings.memory_mib = 65'536;
    }
    CHECK(cluster.start() == "vm1 n1");
    CHECK(cluster.vm(1).is_started_early);
}

TEST_CASE("order: a VM that has been up counts as up while its node is heard") {
    Service cluster;
    cluster.add(2, 3, {.health = "agent"});
    cluster.add(1, 0, {.after = {uuid(2)}});
    cluster.told.state.vms.vm(uuid(2))->progress = {0, true};
    cluster.host(3).is_responsive = false;
    CHECK(cluster.start().empty());
    cluster.host(3).is_responsive = true;
    CHECK(cluster.start() == "vm1 n1");
    CHECK_FALSE(cluster.vm(1).is_started_early);
}

TEST_CASE("order: a move by restart does not wait") {
    Service cluster;
    cluster.add(2, 3);
    cluster.add(1, 1, {.after = {uuid(2)}});
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    cluster.accept(released(1, 1, 1));
    CHECK(cluster.start() == "vm1 n2");
}

TEST_CASE("order: a needed VM is down without its health or its uplink, also behind another") {
    Service cluster;
    cluster.add(3, 3, {.health = "agent"});
    cluster.add(2, 2, {.after = {uuid(3)}});
    cluster.add(1, 1, {.after = {uuid(2)}});
    const auto down = [&] {
        const ClusterState& state = cluster.told.state;
        return down_dependency(state, placement::Scheduler(state, cluster.hosts), cluster.vm(1));
    };
    CHECK(down() == &cluster.vm(2));
    cluster.report(2, Fact::is_running, 2);
    cluster.report(3, Fact::is_running, 3);
    CHECK(down() == &cluster.vm(3));
    cluster.report(3, Fact::is_healthy, 3);
    CHECK(down() == nullptr);
    cluster.report(3, Fact::no_uplink, 3);
    CHECK(down() == &cluster.vm(3));
}

TEST_CASE("order: a VM that waits keeps its room from lower priorities") {
    Service cluster;
    cluster.hosts.resize(1);
    cluster.host(1).resources.memory.available_mib = 1024;
    cluster.add(2, 1);
    cluster.add(1, 0, {.after = {uuid(2)}}, 100);
    cluster.add(3, 0);
    CHECK(cluster.start().empty());
    cluster.report(1, Fact::is_running, 2);
    CHECK(cluster.start() == "vm1 n1");
}

TEST_CASE("order: a start holds lower priorities back") {
    Service cluster;
    cluster.add(1, 0, {}, 1);
    cluster.host(3).resources.starting_priority = 5;
    CHECK(cluster.start().empty());
    cluster.host(3).resources.starting_priority = 1;
    CHECK(cluster.start() == "vm1 n1");
}

TEST_CASE("wishes: a start follows them where it can") {
    Service cluster;
    SUBCASE("the preferred nodes in their order") {
        cluster.add(1, 0, {.prefer = {id(3), id(2)}});
        cluster.host(3).resources.ready = false;
        CHECK(cluster.start() == "vm1 n2");
    }
    SUBCASE("away from its group") {
        cluster.add(2, 1, {.spread = "dns"});
        cluster.add(1, 0, {.spread = "dns"});
        CHECK(cluster.start() == "vm1 n2");
    }
    SUBCASE("but beside its group rather than nowhere") {
        cluster.add(2, 1, {.spread = "dns"});
        cluster.add(1, 0, {.spread = "dns"});
        cluster.hosts.resize(1);
        CHECK(cluster.start() == "vm1 n1");
    }
    SUBCASE("together with its group") {
        cluster.add(2, 3, {.together = "shop"});
        cluster.add(1, 0, {.together = "shop"});
        CHECK(cluster.start() == "vm1 n3");
    }
}

TEST_CASE("wishes: a failback waits a minute, and ten after a failure of the node") {
    Service cluster;
    cluster.add(1, 1, {.prefer = {id(2)}, .failback = true});
    cluster.host(2).ready_for = 59s;
    CHECK(cluster.fulfil_wishes().empty());
    cluster.host(2).ready_for = 9min;
    cluster.told.state.member(id(2))->failures = {cluster.wall - 600};
    CHECK(cluster.fulfil_wishes().empty());
    cluster.host(2).ready_for = 10min;
    CHECK(cluster.fulfil_wishes() == "vm1 n2 failback");
    CHECK(cluster.vm(1).move.is_live_only);
}

TEST_CASE("wishes: a failback does not turn back because the group cannot follow yet") {
    Service cluster;
    cluster.add(1, 1, {.prefer = {id(2)}, .failback = true, .together = "shop"});
    cluster.add(2, 1, {.together = "shop"});
    CHECK(cluster.fulfil_wishes() == "vm1 n2 failback");
    cluster.arrive(1);
    cluster.host(1).resources.starting_priority = 0;
    CHECK(cluster.fulfil_wishes().empty());
    cluster.host(1).resources.starting_priority.reset();
    CHECK(cluster.fulfil_wishes() == "vm2 n2 affinity");
}

TEST_CASE("wishes: a group follows the VM that a person has moved, and none fails back") {
    Service cluster;
    cluster.add(1, 1, {.prefer = {id(1)}, .failback = true, .together = "shop"});
    cluster.add(2, 1, {.together = "shop"});
    cluster.accept(VmTargetSet{uuid(2), TargetRole::running, id(3)});
    cluster.arrive(2);
    CHECK(cluster.fulfil_wishes() == "vm1 n3 affinity");
    cluster.arrive(1);
    CHECK(cluster.fulfil_wishes().empty());
}

}  // namespace inquest::test::wishes_test

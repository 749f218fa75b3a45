// What the owner's guard is told about the nodes that could take its VM.
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/placement/remedy.hpp"
#include "tests/unit/placement/service.hpp"

#include <doctest/doctest.h>

namespace inquest::guests::move_targets_test {
namespace {

using namespace inquest::test;
using Fact = placement::Finding::Kind;

struct Source : Service {
    Source() {
        add(1, 1);
        for (const int other : {2, 3}) report(other, Fact::preflight_done, 1);
    }
    void drain_to(int to) {
        accept(VmTargetSet{.uuid = uuid(1), .destination = id(to), .from = id(1)});
    }
    void fail_move() {
        accept(VmMoveFailed{uuid(1), id(1), Incarnation(4), 1, vm(1).move.index,
                            FailedMove::Cause::error, "no"});
    }
    wire::DesiredVm desired() const {
        DefinitionDigests digests;
        return desired_state_of(told.state, {id(1), Incarnation(4), 40}, digests, hosts).vms.at(0);
    }
};

TEST_CASE("move targets: a drain gives up a target that loses the uplink") {
    Source node;
    node.drain_to(2);
    CHECK(node.desired().move.destination == wire::DestinationState::ready);
    node.report(2, Fact::no_uplink, 1, "br0");
    CHECK(node.desired().move.destination == wire::DestinationState::unfit);
    CHECK(node.desired().move.must_abort);
    SUBCASE("not if the source lacks it too") { node.report(1, Fact::no_uplink, 1, "br0"); }
    SUBCASE("not if a person has named it") {
        node.told.state.vms.vm(uuid(1))->move.is_drain = false;
    }
    SUBCASE("not if the source shuts down, and no node is better") {
        node.host(1).resources.evacuates = true;
        node.report(3, Fact::no_uplink, 1, "br0");
    }
    CHECK_FALSE(node.desired().move.must_abort);
}

TEST_CASE("move targets: only the loss of its own storage on the target alone ends a move") {
    Source node;
    node.add(2, 1);
    node.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    node.report(2, Fact::storage_doubtful, 2, "nas");
    node.report(2, Fact::storage_unreadable, 2, "nas");
    CHECK(node.desired().move.destination == wire::DestinationState::ready);
    node.report(2, Fact::storage_doubtful, 1, "san");
    CHECK(node.desired().move.destination == wire::DestinationState::unconfirmed);
    node.report(2, Fact::storage_unreadable, 1, "san");
    CHECK(node.desired().move.must_abort);
    CHECK(node.desired().move.obstacle == "has lost san");
    node.report(1, Fact::storage_doubtful, 1, "san");
    CHECK_FALSE(node.desired().move.must_abort);
    CHECK(node.desired().move.destination == wire::DestinationState::unconfirmed);
}

TEST_CASE("move targets: a node that could not start the VM gets it only live") {
    Source node;
    node.drain_to(2);
    CHECK_FALSE(node.desired().move.request.is_live_only);
    node.host(2).findings = std::make_shared<const placement::Findings>(
        placement::Findings{{Fact::missing, "no snippet", placement::only_for_start, {uuid(1)}}});
    node.report(2, Fact::preflight_done, 1);
    CHECK(node.desired().move.destination == wire::DestinationState::ready);
    CHECK(node.desired().move.request.is_live_only);
    node.report(1, Fact::needs_restart, 1, "usb0");
    CHECK(node.desired().move.destination == wire::DestinationState::unfit);
}

TEST_CASE("move targets: a start passes only to a node whose disks answer") {
    Source node;
    node.host(1).resources.starting = 1;
    CHECK(node.desired().next_node == "n2");
    node.report(2, Fact::storage_doubtful, 1, "san");
    CHECK(node.desired().next_node == "n3");
    node.host(3).resources.ready = false;
    CHECK(node.desired().next_node.empty());
}

TEST_CASE("move targets: a health check ends no guest that could start nowhere") {
    Source node;
    const auto objection = [&] {
        const placement::Scheduler scheduler(node.told.state, node.hosts);
        return placement::why_not_restart(node.told.state, scheduler, node.vm(1));
    };
    for (const int host : {1, 2}) node.report(host, Fact::missing, 1, "br0");
    CHECK(objection().empty());
    node.report(3, Fact::missing, 1, "br0");
    CHECK(objection() == "no node could start it again: br0");
}

TEST_CASE("move targets: they take turns after failed moves") {
    Source node;
    for (const int to : {2, 3, 2}) {
        CHECK(plan_drain(node.told.state, node.hosts, id(1)).at(0).to == id(to));
        node.drain_to(to);
        node.fail_move();
    }
    CHECK(node.vm(1).failed_targets.size() == 2);
    node.drain_to(3);
    node.arrive(1);
    CHECK(node.vm(1).failed_targets.empty());
}

TEST_CASE("move targets: a new drain follows the wishes again") {
    Source node;
    node.add(1, 0, {.prefer = {id(3), id(2)}});
    node.drain_to(3);
    node.fail_move();
    CHECK(plan_drain(node.told.state, node.hosts, id(1)).at(0).to == id(2));
    const ClusterState untried = placement::without_failed_moves(node.told.state);
    CHECK(plan_drain(untried, node.hosts, id(1)).at(0).to == id(3));
}

TEST_CASE("move targets: a failed move sends no failover to a node without the uplink") {
    Source node;
    node.drain_to(2);
    node.fail_move();
    node.report(3, Fact::no_uplink, 1, "br0");
    Condemnation& fenced = node.told.state.member(id(1))->condemnation.emplace(Condemnation{});
    fenced.incarnation = Incarnation(4);
    fenced.receipt = Receipt::power_off;
    const auto next = plan_vms(node.told.state, node.hosts, node.wall, {}).next;
    CHECK(next.value().member == id(2));
}

TEST_CASE("move targets: a failed move sends no VM to a node that has lost a storage") {
    Source node;
    node.add(2, 3);
    node.drain_to(2);
    node.fail_move();
    node.report(3, Fact::storage_hung, 2, "nas");
    CHECK(plan_drain(node.told.state, node.hosts, id(1)).at(0).to == id(2));
}

TEST_CASE("move targets: after a day a failed move no longer outranks a wish") {
    Source node;
    ServiceOptions options{.prefer = {id(3), id(2)}, .failback = true};
    options.on_storage_loss = OnStorageLoss::recover;
    node.add(1, 0, options);
    REQUIRE(node.fulfil_wishes() == "vm1 n3 failback");
    node.fail_move();
    node.wall += 86'400;
    SUBCASE("in a failback") { CHECK(node.fulfil_wishes() == "vm1 n3 failback"); }
    SUBCASE("in a recovery") {
        node.report(1, Fact::storage_failed, 1, "san");
        for (const int other : {2, 3}) node.report(other, Fact::storage_readable, 1);
        CHECK(node.recover() == "vm1 n3 storage");
    }
}

TEST_CASE("move targets: a failback tries the next preferred node") {
    Source node;
    node.add(1, 0, {.prefer = {id(3), id(2)}, .failback = true});
    CHECK(node.fulfil_wishes() == "vm1 n3 failback");
    node.fail_move();
    node.wall += 30;
    CHECK(node.fulfil_wishes() == "vm1 n2 failback");
}

}  // namespace
}  // namespace inquest::guests::move_targets_test

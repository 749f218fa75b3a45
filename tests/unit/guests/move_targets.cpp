// What the owner's guard is told about the nodes that could take its VM.
#include "heartbeat/guests/desired_state.hpp"
#include "tests/unit/placement/service.hpp"

#include <doctest/doctest.h>

namespace inquest::guests::move_targets_test {
namespace {

using namespace inquest::test;
using Fact = placement::Finding::Kind;

struct Source : Service {
    Source() { add(1, 1); }
    void drain_to(int to) {
        accept(VmTargetSet{.uuid = uuid(1), .destination = id(to), .from = id(1)});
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

}  // namespace
}  // namespace inquest::guests::move_targets_test

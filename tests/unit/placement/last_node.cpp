// A VM returns to the node that ran it last.
#include "heartbeat/core/cluster/last_node.hpp"

#include "heartbeat/core/cluster/departure_rules.hpp"
#include "tests/unit/placement/planning.hpp"

namespace inquest::test::last_node_test {

using namespace planning;

TEST_CASE("placement: a VM returns to its last node, and waits only while that comes up") {
    VmsTold guests;
    guests.accept(guarded(1));
    guests.accept(given(1, 3));
    guests.accept(VmReleased{uuid(1), id(3), Incarnation(4), 1});
    Hosts hosts{host(1, 8192), host(3)};
    CHECK(next_of(guests, hosts) == "vm1->n3");
    hosts[1].resources.ready = false;
    hosts[1].since_ready = Duration::max();
    hosts[0].ready_for = last_node_wait - 1s;
    CHECK(next_of(guests, hosts) == "vm1 last-node");
    hosts[0].ready_for = last_node_wait;
    CHECK(next_of(guests, hosts) == "vm1->n1");
    hosts[0].lately_lacking = {uuid(1)};
    CHECK(next_of(guests, hosts) == "vm1 last-node");
    SUBCASE("it has dropped out") { hosts[1].since_ready = 1s; }
    SUBCASE("it has not booted since") { hosts[1].owned_since_boot = {uuid(1)}; }
    SUBCASE("it is condemned") { condemn(guests.told); }
    CHECK(next_of(guests, hosts) == "vm1->n1");
}

TEST_CASE("placement: a VM that a shutdown has handed on keeps its node while that is down") {
    VmsTold guests;
    const ClusterState& state = guests.told.state;
    guests.accept(guarded(1));
    guests.accept(given(1, 3));
    guests.told.accept(ShutdownSet{id(3), Incarnation(4)});
    CHECK_FALSE(has_departed(state, *state.member(id(3))));
    guests.accept(VmReleased{uuid(1), id(3), Incarnation(4), 1});
    guests.accept(given(1, 1, 2));
    CHECK(has_departed(state, *state.member(id(3))));
    CHECK(last_node_of(state, guests.vm(1)) == id(3));
    guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
    CHECK_FALSE(has_departed(state, *state.member(id(3))));
    guests.told.accept(ShutdownSet{id(3), Incarnation(5)});
    CHECK(last_node_of(state, guests.vm(1)) == id(1));
}

}  // namespace inquest::test::last_node_test

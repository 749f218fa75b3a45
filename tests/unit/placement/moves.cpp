// The target of a move or a drain, and what is reserved there.
#include "tests/unit/placement/planning.hpp"

#include <vector>

namespace inquest::test::moves_test {

using namespace planning;

TEST_CASE("placement: a move reserves its place, and an earlier move keeps it") {
    Guests guests;
    guests.add(1, 1);
    guests.add(2, 1);
    guests.add(3);
    guests.accept(VmTargetSet{uuid(2), TargetRole::running, id(2)});
    guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    const Hosts hosts{host(1, 0), host(2, 1024)};
    const Scheduler scheduler(guests.told.state, hosts);
    CHECK(scheduler.fits(guests.vm(2), id(2), Purpose::requested));
    CHECK_FALSE(scheduler.fits(guests.vm(1), id(2), Purpose::requested));
    CHECK(next_of(guests, hosts) == "vm3 no-memory");
}

TEST_CASE("placement: a source that shuts down keeps its reservations, and a stuck one does not") {
    Guests guests;
    guests.add(1, 1);
    guests.add(2, 3);
    guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    Hosts hosts{host(1, 0), host(2, 1024), host(3, 0)};
    const auto has_memory = [&] {
        return Scheduler(guests.told.state, hosts).fits(guests.vm(2), id(2), Purpose::requested);
    };
    hosts[0].resources.ready = false;
    hosts[0].since_ready = 19s;
    CHECK_FALSE(has_memory());
    hosts[0].since_ready = 20s;
    CHECK(has_memory());
    hosts[0].resources.evacuates = true;
    CHECK_FALSE(has_memory());
}

TEST_CASE("placement: a copy that has arrived is never refused") {
    Guests guests;
    guests.add(1, 1, "db");
    guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    guests.add(2, 2, "db");
    guests.told.accept(MaintenanceSet{id(2), Maintenance::on});
    VmReleased release = released(1, 1);
    release.migrated_to = id(2);
    guests.accept(release);
    Host destination = finds(2, Finding::Kind::missing, 0);
    destination.resources.starting = starts_at_once_max;
    CHECK(next_of(guests, {host(1), destination}) == "vm1->n2");
    destination.resources.ready = false;
    CHECK(next_of(guests, {host(1), destination}) == "vm1 awaits-target");
    destination.since_ready = 59s;
    CHECK(next_of(guests, {host(1), destination}) == "vm1 awaits-target");
    destination.since_ready = 60s;
    CHECK(next_of(guests, {host(1), destination}) == "vm1->n1");
    destination.watched_for = 59s;
    CHECK(next_of(guests, {host(1), destination}) == "vm1 awaits-target");
    destination.since_ready = destination.age = 10s;
    CHECK(next_of(guests, {host(1), destination}) == "vm1->n1");
    destination = host(2);
    destination.resources.ready = false;
    destination.resources.evacuates = true;
    destination.since_ready = Duration::max();
    destination.watched_for = 9s;
    CHECK(next_of(guests, {host(1), destination}) == "vm1 awaits-target");
    destination.watched_for = 10s;
    CHECK(next_of(guests, {host(1), destination}) == "vm1->n1");
}

TEST_CASE("placement: what only a start reads hinders no live move") {
    Guests guests;
    guests.add(1, 1);
    const ClusterState& state = guests.told.state;
    const Host lacking =
        with(host(2, 8192), {{Finding::Kind::missing, "no snippet", only_for_start, {uuid(1)}}});
    const auto drained_to = [&](const Hosts& hosts) {
        return plan_drain(state, hosts, id(1)).at(0).to;
    };
    CHECK(drained_to({host(1), lacking}) == id(2));
    CHECK(drained_to({host(1), lacking, host(3)}) == id(3));
    CHECK(drained_to({finds(1, Finding::Kind::needs_restart), lacking}) == no_member_id);
    CHECK(plan_evacuation(state, {host(1), lacking}, id(1)).size() == 1);
    CHECK(capacity(state, {host(1), lacking}).at(0).unplaced.size() == 1);
}

TEST_CASE("placement: a drain knows groups, findings and restarts") {
    Guests guests;
    guests.add(1, 1, "db");
    guests.add(2, 2, "db");
    const Host source = with(host(1), {{Finding::Kind::no_connection, "no CA certificate", 3}});
    CHECK(plan_drain(guests.told.state, {source, host(2, 8192), host(3)}, id(1)) ==
          std::vector<Move>{{uuid(1), id(1), id(3), "no CA certificate"}});
    CHECK(plan_drain(guests.told.state, {source, host(2), finds(3, Finding::Kind::missing)},
                     id(1)) == std::vector<Move>{{uuid(1), id(1), no_member_id, ""}});
}

TEST_CASE("placement: only a person's destination outlasts the shutdown of that node") {
    for (const MemberId from : {id(3), no_member_id}) {
        VmsTold guests;
        guests.accept(guarded(1));
        guests.accept(given(1, 3));
        guests.accept(VmTargetSet{.uuid = uuid(1), .destination = id(1), .from = from});
        guests.told.accept(ShutdownSet{id(1), guests.told.state.member(id(1))->incarnation});
        guests.accept(VmReleased{uuid(1), id(3), Incarnation(4), 1});
        guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
        CHECK(guests.vm(1).destination == (from == no_member_id ? id(1) : no_member_id));
    }
}

}  // namespace inquest::test::moves_test

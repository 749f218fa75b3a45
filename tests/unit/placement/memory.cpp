// The memory that a host reports, and which VMs fit into it.
#include "tests/unit/placement/planning.hpp"

#include <vector>

namespace inquest::test::memory_test {

using namespace planning;

TEST_CASE("placement: what would not fit after each loss") {
    VmsTold guests;
    for (const int number : {1, 2, 3}) {
        VmGuarded said = guarded(number);
        said.settings.priority = static_cast<std::uint16_t>(10 - number);
        guests.accept(said);
    }
    guests.accept(given(1, 1));
    guests.accept(given(2, 1));
    guests.accept(given(3, 2));
    const Hosts hosts{host(1, 0), host(2, 1024), host(3, 0)};
    const std::vector<Shortage> expected{{id(1), {uuid(2)}}, {id(2), {uuid(3)}}};
    CHECK(capacity(guests.told.state, hosts) == expected);
    const std::vector<Shortage> none{{id(1), {}}, {id(2), {}}};
    CHECK(capacity(guests.told.state, {host(1, 1024), host(2, 1024), host(3, 1024)}) == none);
}

TEST_CASE("placement: what a member tells of its room") {
    VmsTold guests;
    for (const int number : {1, 2, 3, 4}) guests.accept(guarded(number));
    guests.accept(given(1, 1));
    guests.accept(given(2, 1));
    guests.accept(given(3, 2));
    HypervisorStatus seen{.ready = true, .memory = {8192, 3000}, .vcpus = 4};
    seen.running = {uuid(1), uuid(3), uuid(4)};
    const HostResources resources = resources_of(guests.told.state, id(1), seen);
    CHECK(resources.as_of == guests.told.state.index);
    CHECK(resources.starting == 1);
    CHECK(resources.memory.available_mib == 3000 - 1024);
    CHECK(resources.copies == std::vector<VmUuid>{uuid(3), uuid(4)});
    seen.memory.available_mib = 1000;
    CHECK(resources_of(guests.told.state, id(1), seen).memory.available_mib == 0);
}

TEST_CASE("placement: promised memory counts by the cluster's limit, unless a person starts") {
    Guests guests;
    guests.add(1, 1);
    guests.accept(released(1, 1));
    Host full = host(2);
    Host spare = host(3, 1024);
    full.ready_for = spare.ready_for = 1h;  // so the VM does not wait for its last node
    full.resources.memory.committed_mib = 3500;
    CHECK(next_of(guests, {full}) == "vm1->n2");
    guests.told.accept(OvercommitSet{0});
    CHECK(next_of(guests, {full}) == "vm1 no-memory");
    guests.told.accept(OvercommitSet{10});
    CHECK(next_of(guests, {full}) == "vm1->n2");
    guests.told.accept(OvercommitSet{0});
    guests.accept(VmTargetSet{uuid(1), TargetRole::running});
    CHECK(next_of(guests, {full}) == "vm1->n2");
    CHECK(next_of(guests, {full, spare}) == "vm1->n3");
    full.resources.memory.available_mib = 1023;
    CHECK(next_of(guests, {full}) == "vm1 no-memory");
}

TEST_CASE("placement: huge pages count apart") {
    Guests guests;
    guests.add(1);
    const Findings pages{{Finding::Kind::huge_pages, "", 2048, {uuid(1)}}};
    Host pooled = with(host(2, 0), pages);
    pooled.resources.memory.pools = {{2048, 1024}};
    CHECK(next_of(guests, {with(host(1), pages)}) == "vm1 no-memory");
    CHECK(next_of(guests, {with(host(1), pages), pooled}) == "vm1->n2");
    pooled.resources.memory = {8192, 1000, 0, {{2048, 24, true}}};
    CHECK(next_of(guests, {pooled}) == "vm1->n2");
}

TEST_CASE("placement: only a start on a named node may exceed its free memory") {
    Guests guests;
    guests.add(1);
    const Hosts full{host(1, 100), host(2, 100)};
    guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    CHECK(next_of(guests, full) == "vm1->n2");
    CHECK(next_of(guests, {host(1), host(2, 100)}) == "vm1->n2");
    const Host without_pages = with(host(2), {{Finding::Kind::huge_pages, "", 2048, {uuid(1)}}});
    CHECK(next_of(guests, {host(1, 100), without_pages}) == "vm1 no-memory");
    guests.accept(VmTargetSet{uuid(1), TargetRole::running});
    CHECK(next_of(guests, full) == "vm1 no-memory");
    guests.accept(given(1, 1));
    guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    CHECK_FALSE(Scheduler(guests.told.state, full).fits(guests.vm(1), id(2), Purpose::requested));
}

}  // namespace inquest::test::memory_test

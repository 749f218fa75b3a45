// Which VM is given to whom next, and why others wait.
#include "tests/unit/placement/planning.hpp"

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace inquest::test::plans_test {

using namespace planning;

TEST_CASE("placement: after a recovery, no VM starts before the slowest watchdog has fired") {
    VmsTold guests = owned_by_n3();
    ClusterState& state = guests.told.state;
    SUBCASE("its owner is known") {}
    SUBCASE("an old ledger shows it as released") { guests.accept(released(1, 3)); }
    state.member(id(2))->self_fencing = SelfFencing{{.reset_within = 141s}, 30s};
    guests.told.accept(Recovered{2, id(1), key(2), "alice", 0});
    Host survivor = host(1);
    survivor.ready_for = 1h;
    survivor.watched_for = 1h;
    REQUIRE(state.removed_machines.size() >= 2);
    while (!state.removed_machines.empty()) {
        CHECK(next_of(guests, {survivor}) == "vm1 not-proven");
        const MemberId excluded = state.removed_machines.back().id;
        CHECK(guests.tell(RemovedMachineOff{excluded, Receipt::self_fence_elapsed, 171s}) ==
              word(EntryRefusal::too_soon));
        REQUIRE(guests.tell(RemovedMachineOff{excluded, Receipt::self_fence_elapsed, 200s}) ==
                "accepted");
    }
    CHECK(next_of(guests, {survivor}) == "vm1->n1");
}

TEST_CASE("placement: where one VM goes") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&, Hosts&)> change;
        std::string next;
    };
    const auto with_self_fencing = [](VmsTold& guests, auto&& change) {
        VmGuarded said = guarded(1);
        change(said.settings);
        guests.accept(said);
    };
    const Row rows[] = {
        {"all alike: the first", [](VmsTold&, auto&) {}, "vm1->n1"},
        {"most memory", [](VmsTold&, auto& hosts) { hosts[1] = host(2, 8192); }, "vm1->n2"},
        {"but rather where processors are free",
         [](VmsTold&, auto& hosts) { hosts[1] = host(2, 8192, 0); }, "vm1->n1"},
        {"processors are shared where nobody has one",
         [](VmsTold&, auto& hosts) { hosts = {host(2, 8192, 0)}; }, "vm1->n2"},
        {"just as much memory as it needs", [](VmsTold&, auto& hosts) { hosts = {host(2, 1024)}; },
         "vm1->n2"},
        {"a little less", [](VmsTold&, auto& hosts) { hosts = {host(2, 1023)}; }, "vm1 no-memory"},
        {"nobody is there", [](VmsTold&, auto& hosts) { hosts.clear(); }, "vm1 no-node"},
        {"only where it may run",
         [&](VmsTold& guests, auto&) {
             with_self_fencing(guests, [](VmSettings& settings) { settings.allowed = {id(3)}; });
         },
         "vm1->n3"},
        {"a hypervisor that does not answer",
         [](VmsTold&, auto& hosts) { hosts[0].resources.ready = false; }, "vm1->n2"},
        {"a room that was told just lately enough",
         [](VmsTold&, auto& hosts) { hosts[0].age = report_age_max; }, "vm1->n1"},
        {"too long ago", [](VmsTold&, auto& hosts) { hosts[0].age = report_age_max + 1ns; },
         "vm1->n2"},
        {"as many starts as may be at once",
         [](VmsTold&, auto& hosts) {
             hosts = {host(1)};
             hosts[0].resources.starting = starts_at_once_max;
             hosts[0].resources.starting_priority = 0;
         },
         "vm1 starts-first"},
        {"one fewer",
         [](VmsTold&, auto& hosts) {
             hosts = {host(1)};
             hosts[0].resources.starting = starts_at_once_max - 1;
             hosts[0].resources.starting_priority = 0;
         },
         "vm1->n1"},
        {"maintenance",
         [](VmsTold& guests, auto&) {
             guests.told.accept(MaintenanceSet{id(1), Maintenance::on});
         },
         "vm1->n2"},
        {"where a person wants it",
         [](VmsTold& guests, auto&) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
         },
         "vm1->n3"},
        {"even if that one has no free memory",
         [](VmsTold& guests, auto& hosts) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
             hosts[2] = host(3, 0);
         },
         "vm1->n3"},
        {"elsewhere, if that one is not ready",
         [](VmsTold& guests, auto& hosts) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
             hosts[2].resources.ready = false;
         },
         "vm1->n1"},
        {"it is to stay stopped",
         [](VmsTold& guests, auto&) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::stopped});
         },
         ""},
        {"the cluster only observes",
         [](VmsTold& guests, auto&) { guests.told.accept(ArmedSet{Armed::no}); }, "vm1 observing"},
        {"its owner is there", [](VmsTold& guests, auto&) { guests.accept(given(1, 3)); }, ""},
        {"its owner is condemned",
         [](VmsTold& guests, auto&) {
             guests.accept(given(1, 3));
             condemn(guests.told);
         },
         "vm1 not-proven"},
        {"and proven off",
         [](VmsTold& guests, auto&) {
             guests.accept(given(1, 3));
             condemn(guests.told);
             guests.told.accept(ConfirmedOff{id(3), condemnation(guests.told).index, "alice"});
         },
         "vm1->n1"},
        {"it runs already where nobody gave it",
         [](VmsTold&, auto& hosts) {
             hosts[2] = host(3, 0);
             hosts[2].resources.copies = {uuid(1)};
         },
         "vm1->n3"},
        {"even in maintenance",
         [](VmsTold& guests, auto& hosts) {
             hosts[2].resources.copies = {uuid(1)};
             guests.told.accept(MaintenanceSet{id(3), Maintenance::on});
         },
         "vm1->n3"},
        {"there, or nowhere",
         [](VmsTold& guests, auto& hosts) {
             hosts[2].resources.copies = {uuid(1)};
             condemn(guests.told);
         },
         "vm1 no-node"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        guests.accept(guarded(1));
        Hosts hosts{host(1), host(2), host(3)};
        row.change(guests, hosts);
        CHECK(next_of(guests, hosts) == row.next);
    }
}

TEST_CASE("placement: one after the other, by priority, into what is left") {
    VmsTold guests;
    for (const int number : {1, 2, 3}) {
        VmGuarded said = guarded(number);
        said.settings.priority = static_cast<std::uint16_t>(number);
        guests.accept(said);
    }
    CHECK(next_of(guests, {host(1, 2048)}) == "vm3->n1");
    const VmPlan plan = plan_vms(guests.told.state, {host(1, 2048)}, some_time);
    const std::vector<WaitingVm> waiting{{uuid(3), VmBlocker::none},
                                         {uuid(2), VmBlocker::higher_priority},
                                         {uuid(1), VmBlocker::no_memory}};
    CHECK(plan.waiting == waiting);
    // What was given since the room was told is not in it yet.
    guests.accept(given(3, 1));
    Host before = host(1, 2048);
    before.resources.as_of = guests.vm(3).owner->index - 1;
    CHECK(next_of(guests, {before}) == "vm2 priority");
    guests.accept(given(2, 1));
    CHECK(next_of(guests, {before}) == "vm1 no-memory");
    before.resources.as_of = guests.vm(3).owner->index;
    CHECK(next_of(guests, {before}) == "vm1 priority");
    before.resources.as_of = guests.vm(2).owner->index;
    CHECK(next_of(guests, {before}) == "vm1->n1");
}

TEST_CASE("placement: two of one group are never together") {
    VmsTold guests;
    for (const int number : {1, 2}) {
        VmGuarded said = guarded(number);
        said.settings.group = "db";
        guests.accept(said);
    }
    guests.accept(given(1, 1));
    CHECK(next_of(guests, {host(1, 8192), host(2)}) == "vm2->n2");
    CHECK(next_of(guests, {host(1, 8192)}) == "vm2 group");
    // Also when both are planned at once.
    guests.accept(released(1, 1));
    const VmPlan plan = plan_vms(guests.told.state, {host(1)}, some_time);
    CHECK(plan.waiting.back() == WaitingVm{uuid(2), VmBlocker::group});
}

TEST_CASE("placement: each holdup has a word of its own") {
    std::set<std::string_view> words;
    for (std::size_t i = 0; i < vm_blockers; ++i) words.insert(word(static_cast<VmBlocker>(i)));
    CHECK(words.size() == vm_blockers);
    CHECK(words.count("?") == 0);
}

TEST_CASE("placement: only a missing thing is overridden, and only where no node fits") {
    using Kind = Finding::Kind;
    Guests guests;
    guests.add(1);
    CHECK(next_of(guests, {finds(1, Kind::missing, 8192), host(2, 1024)}) == "vm1->n2");
    CHECK(next_of(guests, {finds(1, Kind::missing)}) == "vm1->n1");
    CHECK(next_of(guests, {finds(1, Kind::missing, 1023)}) == "vm1 no-memory");
    for (const Kind kind : {Kind::wrong_disk, Kind::no_answer, Kind::backing_off})
        CHECK(next_of(guests, {finds(1, kind)}) == "vm1 no-node");
    Host busy = host(2);
    busy.resources.starting = starts_at_once_max;
    busy.resources.starting_priority = 0;
    CHECK(next_of(guests, {finds(1, Kind::missing), busy}) == "vm1 starts-first");
}

TEST_CASE("placement: a start that waits for its storage does not make its node busy") {
    VmsTold guests;
    guests.accept(guarded(1));
    guests.accept(given(1, 3));
    guests.accept(VmReleased{uuid(1), id(3), Incarnation(4), 1});
    Hosts hosts{host(3)};
    hosts[0].resources.starting = starts_at_once_max;
    CHECK(next_of(guests, hosts) == "vm1->n3");
    hosts[0].resources.starting_priority = 0;
    CHECK(next_of(guests, hosts) == "vm1 starts-first");
}

}  // namespace inquest::test::plans_test

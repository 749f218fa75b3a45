// Which VM is given to whom next, and why others wait.
#include "heartbeat/placement/plans.hpp"

#include "heartbeat/core/cluster/departure_rules.hpp"
#include "heartbeat/core/cluster/last_node.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace inquest::test::plans_test {

using namespace placement;

namespace {

constexpr std::int64_t some_time = 10'000;

Host host(int number, std::uint32_t free_mib = 4096, std::uint16_t vcpus = 4) {
    Host result{.member = id(number)};
    result.resources = {
        .as_of = 1'000'000, .ready = true, .memory = {8192, free_mib}, .vcpus = vcpus};
    return result;
}

/// What the plan says: "vm1->n2", or why it waits: "vm1 no-memory".
std::string next_of(const VmsTold& guests, const Hosts& hosts,
                    std::int64_t wall_seconds = some_time) {
    const VmPlan plan = plan_vms(guests.told.state, hosts, wall_seconds);
    if (plan.next) {
        const ClusterEntry said = entry(*plan.next);
        CHECK(word(check(guests.told.state, said)) == "accepted");
        return guests.vms().vm(plan.next->uuid)->name + "->n" +
               std::to_string(plan.next->member.value);
    }
    if (plan.waiting.empty()) return "";
    const WaitingVm& first = plan.waiting.front();
    CHECK_FALSE(describe(guests.told.state, first).empty());
    return guests.vms().vm(first.vm)->name + " " + std::string(word(first.blocker));
}

}  // namespace

TEST_CASE("placement: after a recovery, no VM starts before the slowest watchdog has fired") {
    VmsTold guests = owned_by_n3();
    ClusterState& state = guests.told.state;
    SUBCASE("its owner is known") {}
    SUBCASE("an old ledger shows it as released") { guests.accept(released(1, 3)); }
    state.level = 4;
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
         },
         "vm1 starts-first"},
        {"one fewer",
         [](VmsTold&, auto& hosts) {
             hosts = {host(1)};
             hosts[0].resources.starting = starts_at_once_max - 1;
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
        {"elsewhere, if that one has no memory",
         [](VmsTold& guests, auto& hosts) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
             hosts[2] = host(3, 0);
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
        {"there, or nowhere",
         [](VmsTold& guests, auto& hosts) {
             hosts[2].resources.copies = {uuid(1)};
             guests.told.accept(MaintenanceSet{id(3), Maintenance::on});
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

TEST_CASE("placement: a request keeps the nodes of failed starts at the end") {
    VmsTold guests;
    guests.accept(guarded(1));
    guests.told.state.level = 4;
    const auto fail_on = [&](int node, std::uint64_t epoch) {
        guests.accept(given(1, node, epoch));
        guests.accept(failed(1, node, 1000, VmFailure::What::start_failed, epoch));
        guests.accept(released(1, node, epoch));
    };
    const auto next = [&] { return next_of(guests, {host(1), host(2)}, 1000); };
    const VmTargetSet start{uuid(1), TargetRole::running};
    fail_on(1, 1);
    SUBCASE("the nodes take turns") {
        fail_on(2, 2);
        guests.accept(start);
        CHECK(recent_failures(guests.vm(1)) == 0);
        CHECK(guests.tell(start) == "already");
        CHECK(next() == "vm1->n1");
        fail_on(1, 3);
        guests.accept(start);
        CHECK(next() == "vm1->n2");
    }
    SUBCASE("a move keeps the record") {
        guests.accept(given(1, 2, 2));
        guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
        CHECK(guests.vm(1).failures.size() == 1);
    }
    SUBCASE("a request for that node clears it") {
        guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(1)});
        CHECK(guests.vm(1).failures.empty());
    }
    SUBCASE("a start request for the running VM clears it") {
        guests.accept(given(1, 2, 2));
        guests.accept(start);
        CHECK(guests.vm(1).failures.empty());
    }
    SUBCASE("level 3 always clears it") {
        guests.told.state.level = 3;
        guests.accept(start);
        CHECK(next() == "vm1->n1");
    }
}

TEST_CASE("placement: after failures") {
    struct Row {
        const char* why;
        std::vector<VmFailed> failures;
        std::int64_t now;
        std::string next;
    };
    const auto at_n1 = [](std::int64_t seconds, std::uint64_t epoch) {
        return failed(1, 1, seconds, VmFailure::What::start_failed, epoch);
    };
    const Row rows[] = {
        {"its start has failed on n1: at once elsewhere", {at_n1(1000, 1)}, 1000, "vm1->n2"},
        {"twice: in a while", {at_n1(1000, 1), at_n1(1010, 2)}, 1039, "vm1 pausing"},
        {"... which is over", {at_n1(1000, 1), at_n1(1010, 2)}, 1040, "vm1->n2"},
        {"a clock that was set back holds up nobody",
         {at_n1(1000, 1), at_n1(1010, 2)},
         900,
         "vm1->n2"},
        {"more often than it may",
         {at_n1(1000, 1), at_n1(1010, 2), at_n1(1020, 3), at_n1(1030, 4)},
         100'000,
         "vm1 given-up"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        guests.accept(guarded(1));
        std::uint64_t epoch = 0;
        for (const VmFailed& failure : row.failures) {
            guests.accept(given(1, 1, ++epoch));
            guests.accept(failure);
            guests.accept(released(1, 1, epoch));
        }
        CHECK(next_of(guests, {host(1), host(2)}, row.now) == row.next);
    }
    CHECK(restart_backoff(1) == 0s);
    CHECK(restart_backoff(2) == 30s);
    CHECK(restart_backoff(3) == 60s);
    CHECK(restart_backoff(100) == 5min);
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

TEST_CASE("placement: each holdup has a word of its own") {
    std::set<std::string_view> words;
    for (std::size_t i = 0; i < vm_blockers; ++i) words.insert(word(static_cast<VmBlocker>(i)));
    CHECK(words.size() == vm_blockers);
    CHECK(words.count("?") == 0);
}

namespace {

struct Level3 : VmsTold {
    Level3() { told.accept(LevelSet{3, "0.4"}); }
    void add(int number, int owner = 0, const std::string& group = "") {
        VmGuarded said = guarded(number);
        said.settings.group = group;
        accept(said);
        if (owner != 0) accept(given(number, owner));
    }
};

Host with(Host host, Findings findings) {
    host.findings = std::make_shared<const Findings>(std::move(findings));
    return host;
}

Host finds(int number, Finding::Kind kind, std::uint32_t free_mib = 4096) {
    return with(host(number, free_mib), {{kind, "no bridge br0", 0, {uuid(1)}}});
}

}  // namespace

TEST_CASE("placement: only a missing thing is overridden, and only where no node fits") {
    using Kind = Finding::Kind;
    Level3 guests;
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

TEST_CASE("placement: promised memory counts by the cluster's limit, unless a person starts") {
    Level3 guests;
    guests.add(1, 1);
    guests.accept(released(1, 1));
    Host full = host(2);
    full.resources.memory.committed_mib = 3500;
    CHECK(next_of(guests, {full}) == "vm1->n2");
    guests.told.accept(OvercommitSet{0});
    CHECK(next_of(guests, {full}) == "vm1 no-memory");
    guests.told.accept(OvercommitSet{10});
    CHECK(next_of(guests, {full}) == "vm1->n2");
    guests.told.accept(OvercommitSet{0});
    guests.accept(VmTargetSet{uuid(1), TargetRole::running});
    CHECK(next_of(guests, {full}) == "vm1->n2");
    CHECK(next_of(guests, {full, host(3, 1024)}) == "vm1->n3");
    full.resources.memory.available_mib = 1023;
    CHECK(next_of(guests, {full}) == "vm1 no-memory");
}

TEST_CASE("placement: huge pages count apart") {
    Level3 guests;
    guests.add(1);
    const Findings pages{{Finding::Kind::huge_pages, "", 2048, {uuid(1)}}};
    Host pooled = with(host(2, 0), pages);
    pooled.resources.memory.pools = {{2048, 1024}};
    CHECK(next_of(guests, {with(host(1), pages)}) == "vm1 no-memory");
    CHECK(next_of(guests, {with(host(1), pages), pooled}) == "vm1->n2");
    pooled.resources.memory = {8192, 1000, 0, {{2048, 24, true}}};
    CHECK(next_of(guests, {pooled}) == "vm1->n2");
}

TEST_CASE("placement: a move reserves its place, and an earlier move keeps it") {
    Level3 guests;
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
    Level3 guests;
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

TEST_CASE("placement: only a start on a named node may exceed its free memory") {
    Level3 guests;
    guests.add(1);
    const Hosts full{host(1, 100), host(2, 100)};
    guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    CHECK(next_of(guests, full) == "vm1 no-memory");
    guests.told.accept(LevelSet{4, "0.5"});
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

TEST_CASE("placement: a copy that has arrived is never refused") {
    Level3 guests;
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
    Level3 guests;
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
    Level3 guests;
    guests.add(1, 1, "db");
    guests.add(2, 2, "db");
    const Host source = with(host(1), {{Finding::Kind::no_connection, "no CA certificate", 3}});
    CHECK(plan_drain(guests.told.state, {source, host(2, 8192), host(3)}, id(1)) ==
          std::vector<Move>{{uuid(1), id(1), id(3), "no CA certificate"}});
    CHECK(plan_drain(guests.told.state, {source, host(2), finds(3, Finding::Kind::missing)},
                     id(1)) == std::vector<Move>{{uuid(1), id(1), no_member_id, ""}});
}

TEST_CASE("placement: a VM returns to its last node, and waits only while that comes up") {
    VmsTold guests;
    guests.told.accept(LevelSet{4, "0"});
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
    SUBCASE("it is condemned") { condemn(guests.told); }
    CHECK(next_of(guests, hosts) == "vm1->n1");
}

TEST_CASE("placement: a VM that a shutdown has handed on keeps its node while that is down") {
    VmsTold guests;
    const ClusterState& state = guests.told.state;
    guests.told.accept(LevelSet{4, "0"});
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

TEST_CASE("placement: only a person's destination outlasts the shutdown of that node") {
    for (const MemberId from : {id(3), no_member_id}) {
        VmsTold guests;
        guests.told.accept(LevelSet{4, "0"});
        guests.accept(guarded(1));
        guests.accept(given(1, 3));
        guests.accept(VmTargetSet{.uuid = uuid(1), .destination = id(1), .from = from});
        guests.told.accept(ShutdownSet{id(1), guests.told.state.member(id(1))->incarnation});
        guests.accept(VmReleased{uuid(1), id(3), Incarnation(4), 1});
        guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
        CHECK(guests.vm(1).destination == (from == no_member_id ? id(1) : no_member_id));
    }
}

TEST_CASE("placement: a start that waits for its storage does not make its node busy") {
    VmsTold guests;
    guests.accept(guarded(1));
    guests.accept(given(1, 3));
    guests.told.accept(LevelSet{3, "0"});
    guests.accept(VmReleased{uuid(1), id(3), Incarnation(4), 1});
    Hosts hosts{host(3)};
    hosts[0].resources.starting = starts_at_once_max;
    CHECK(next_of(guests, hosts) == "vm1->n3");
    hosts[0].resources.starting_priority = 0;
    CHECK(next_of(guests, hosts) == "vm1 starts-first");
}

}  // namespace inquest::test::plans_test

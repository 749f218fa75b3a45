// Which VM is given to whom next, and why others wait.
#include "heartbeat/placement/plans.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace inquest::test::vm_planning_test {
namespace {

constexpr std::int64_t some_time = 10'000;

placement::Host host(int number, std::uint32_t free_mib = 4096, std::uint16_t vcpus = 4) {
    placement::Host result{.member = id(number)};
    result.room = {.as_of = 1'000'000, .ready = true, .memory_free_mib = free_mib, .vcpus = vcpus};
    return result;
}

/// What the plan says: "vm1->n2", or why it waits: "vm1 no-memory".
std::string next_of(const VmsTold& guests, const placement::Hosts& hosts,
                    std::int64_t wall_seconds = some_time) {
    const placement::VmPlan plan = placement::plan_vms(guests.told.state, hosts, wall_seconds);
    if (plan.next) {
        const ClusterEntry said = entry(*plan.next);
        CHECK(word(check(guests.told.state, said)) == "accepted");
        return guests.vms().vm(plan.next->uuid)->name + "->n" +
               std::to_string(plan.next->member.value);
    }
    if (plan.waiting.empty()) return "";
    const placement::WaitingVm& first = plan.waiting.front();
    CHECK_FALSE(describe(guests.told.state, first).empty());
    return guests.vms().vm(first.vm)->name + " " + std::string(word(first.holdup));
}

}  // namespace

TEST_CASE("guest planning: where one VM goes") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&, placement::Hosts&)> change;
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
         [](VmsTold&, auto& hosts) { hosts[0].room.ready = false; }, "vm1->n2"},
        {"a room that was told just lately enough",
         [](VmsTold&, auto& hosts) { hosts[0].age = placement::report_age_max; }, "vm1->n1"},
        {"too long ago",
         [](VmsTold&, auto& hosts) { hosts[0].age = placement::report_age_max + 1ns; }, "vm1->n2"},
        {"as many starts as may be at once",
         [](VmsTold&, auto& hosts) {
             hosts = {host(1)};
             hosts[0].room.starting = starts_at_once_max;
         },
         "vm1 starts-first"},
        {"one fewer",
         [](VmsTold&, auto& hosts) {
             hosts = {host(1)};
             hosts[0].room.starting = starts_at_once_max - 1;
         },
         "vm1->n1"},
        {"maintenance",
         [](VmsTold& guests, auto&) {
             guests.told.accept(MaintenanceSet{id(1), Maintenance::on});
         },
         "vm1->n2"},
        {"where a person wants it",
         [](VmsTold& guests, auto&) {
             guests.accept(VmWanted{uuid(1), Wanted::running, id(3)});
         },
         "vm1->n3"},
        {"elsewhere, if that one has no memory",
         [](VmsTold& guests, auto& hosts) {
             guests.accept(VmWanted{uuid(1), Wanted::running, id(3)});
             hosts[2] = host(3, 0);
         },
         "vm1->n1"},
        {"it is to stay stopped",
         [](VmsTold& guests, auto&) {
             guests.accept(VmWanted{uuid(1), Wanted::stopped});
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
             hosts[2].room.strays = {uuid(1)};
         },
         "vm1->n3"},
        {"there, or nowhere",
         [](VmsTold& guests, auto& hosts) {
             hosts[2].room.strays = {uuid(1)};
             guests.told.accept(MaintenanceSet{id(3), Maintenance::on});
         },
         "vm1 no-node"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        guests.accept(guarded(1));
        placement::Hosts hosts{host(1), host(2), host(3)};
        row.change(guests, hosts);
        CHECK(next_of(guests, hosts) == row.next);
    }
}

TEST_CASE("guest planning: after failures") {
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
    CHECK(restart_pause(1) == 0s);
    CHECK(restart_pause(2) == 30s);
    CHECK(restart_pause(3) == 60s);
    CHECK(restart_pause(100) == 5min);
}

TEST_CASE("guest planning: one after the other, by priority, into what is left") {
    VmsTold guests;
    for (const int number : {1, 2, 3}) {
        VmGuarded said = guarded(number);
        said.settings.priority = static_cast<std::uint16_t>(number);
        guests.accept(said);
    }
    CHECK(next_of(guests, {host(1, 2048)}) == "vm3->n1");
    const placement::VmPlan plan =
        placement::plan_vms(guests.told.state, {host(1, 2048)}, some_time);
    const std::vector<placement::WaitingVm> waiting{{uuid(3), placement::VmHoldup::next},
                                                    {uuid(2), placement::VmHoldup::next},
                                                    {uuid(1), placement::VmHoldup::no_memory}};
    CHECK(plan.waiting == waiting);
    // What was given since the room was told is not in it yet.
    guests.accept(given(3, 1));
    placement::Host before = host(1, 2048);
    before.room.as_of = guests.vm(3).owner->index - 1;
    CHECK(next_of(guests, {before}) == "vm2->n1");
    guests.accept(given(2, 1));
    CHECK(next_of(guests, {before}) == "vm1 no-memory");
    before.room.as_of = guests.vm(3).owner->index;
    CHECK(next_of(guests, {before}) == "vm1->n1");
}

TEST_CASE("guest planning: two of one group are never together") {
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
    const placement::VmPlan plan = placement::plan_vms(guests.told.state, {host(1)}, some_time);
    CHECK(plan.waiting.back() == placement::WaitingVm{uuid(2), placement::VmHoldup::group});
}

TEST_CASE("guest planning: what would not fit after each loss") {
    VmsTold guests;
    for (const int number : {1, 2, 3}) {
        VmGuarded said = guarded(number);
        said.settings.priority = static_cast<std::uint16_t>(10 - number);
        guests.accept(said);
    }
    guests.accept(given(1, 1));
    guests.accept(given(2, 1));
    guests.accept(given(3, 2));
    const placement::Hosts hosts{host(1, 0), host(2, 1024), host(3, 0)};
    const std::vector<placement::Shortage> expected{{id(1), {uuid(2)}}, {id(2), {uuid(3)}}};
    CHECK(capacity(guests.told.state, hosts) == expected);
    const std::vector<placement::Shortage> none{{id(1), {}}, {id(2), {}}};
    CHECK(capacity(guests.told.state, {host(1, 1024), host(2, 1024), host(3, 1024)}) == none);
}

TEST_CASE("guest planning: what a member tells of its room") {
    VmsTold guests;
    for (const int number : {1, 2, 3, 4}) guests.accept(guarded(number));
    guests.accept(given(1, 1));
    guests.accept(given(2, 1));
    guests.accept(given(3, 2));
    placement::HypervisorSeen seen{.ready = true, .memory_free_mib = 3000, .vcpus = 4};
    seen.running = {uuid(1), uuid(3), uuid(4)};
    const placement::HostRoom room = room_of(guests.told.state, id(1), seen);
    CHECK(room.as_of == guests.told.state.index);
    CHECK(room.starting == 1);
    CHECK(room.memory_free_mib == 3000 - 1024);
    // n2 owns the third: whoever may have it is no question here.
    CHECK(room.strays == std::vector<VmUuid>{uuid(4)});
    seen.memory_free_mib = 1000;
    CHECK(room_of(guests.told.state, id(1), seen).memory_free_mib == 0);
}

TEST_CASE("guest planning: each holdup has a word of its own") {
    std::set<std::string_view> words;
    for (std::size_t i = 0; i < vm_holdups; ++i)
        words.insert(word(static_cast<placement::VmHoldup>(i)));
    CHECK(words.size() == vm_holdups);
    CHECK(words.count("?") == 0);
}

}  // namespace inquest::test::vm_planning_test

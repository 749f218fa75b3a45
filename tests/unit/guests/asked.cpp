// What an administrator asks for about a guarded VM, as the sentence that comes next.
#include "heartbeat/guests/vm_requests.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>

namespace inquest::guests::asked_test {
namespace {

using namespace inquest::test;

const ThisBoot n1{id(1), Incarnation(4), 40};

wire::VmLookupResult domain(int vm, const std::string& disk, std::size_t padding = 0) {
    wire::VmLookupResult found{.name = "vm" + std::to_string(vm), .problems = {}};
    found.uuid = uuid(vm);
    found.memory_mib = 2048;
    found.vcpus = 2;
    found.definition = "<domain><devices><disk type='file' device='disk'><source file='" + disk +
                       "'/></disk></devices>" + std::string(padding, ' ') + "</domain>";
    return found;
}

wire::VmGuardChange change_of(int vm) { return {.vm = "vm" + std::to_string(vm)}; }

/// As a person's command does it: asks until nothing more is to be said. Result: how often.
int guard_all(VmsTold& told, const wire::VmGuardChange& change, const wire::VmLookupResult& found) {
    for (int sentences = 1;; ++sentences) {
        const VmAnswer next = entry_for(change, told.told.state, n1, &found);
        REQUIRE(next.has_value());
        REQUIRE(told.tell(next->body) == "accepted");
        if (!next->more) return sentences;
    }
}

}  // namespace

TEST_CASE("asked guests: a VM is guarded sentence by sentence") {
    VmsTold told;
    wire::VmGuardChange change = change_of(1);
    change.patch = {{"nodes", "n3,n1,n3"}, {"probe", "192.0.2.80"}, {"priority", "7"}};
    CHECK(guard_all(told, change, domain(1, "/srv/a", 2 * definition_part_bytes_max)) == 4);
    const VmSettings& settings = told.vm(1).settings;
    CHECK(settings.allowed == std::vector<MemberId>{id(1), id(3)});
    CHECK((settings.priority == 7 && settings.memory_mib == 2048 && settings.vcpus == 2));
    CHECK(settings.probes == std::vector<std::string>{"192.0.2.80"});
    CHECK(told.vm(1).target_role == TargetRole::stopped);
    wire::VmLookupResult running = domain(2, "/srv/b");
    running.running = true;
    guard_all(told, change_of(2), running);
    REQUIRE(told.vm(2).owner);
    CHECK(told.vm(2).owner->member == id(1));
}

TEST_CASE("asked guests: what cannot be guarded is said before anything is asked for") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&, wire::VmGuardChange&, wire::VmLookupResult&)> spoils;
        const char* expect;
    };
    const Row rows[] = {
        {"nobody has shown it",
         [](VmsTold&, auto&, wire::VmLookupResult& found) { found.uuid = {}; }, "has not shown"},
        {"it has a fault",
         [](VmsTold&, auto&, wire::VmLookupResult& found) { found.problems = {"no disk"}; },
         "has not shown"},
        {"no such node", [](VmsTold&, auto& change, auto&) { change.patch["nodes"] = "n9"; }, "n9"},
        {"no address", [](VmsTold&, auto& change, auto&) { change.patch["probe"] = "web"; }, "web"},
        {"another guarded VM has its disk",
         [](VmsTold& told, auto&, auto&) { guard_all(told, change_of(2), domain(2, "/srv/a")); },
         "vm2 writes to the same disk"},
        {"it runs on another node, which may know better",
         [](VmsTold& told, auto&, wire::VmLookupResult& found) {
             guard_all(told, change_of(1), found);
             told.accept(VmTargetSet{uuid(1), TargetRole::running});
             told.accept(given(1, 2));
         },
         "belongs to n2"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold told;
        wire::VmGuardChange change = change_of(1);
        wire::VmLookupResult found = domain(1, "/srv/a");
        row.spoils(told, change, found);
        const VmAnswer answer = entry_for(change, told.told.state, n1, &found);
        REQUIRE_FALSE(answer.has_value());
        CAPTURE(answer.error().why);
        CHECK(answer.error().why.find(row.expect) != std::string::npos);
        CHECK_FALSE(answer.error().remedy.empty());
    }
    const VmsTold told;
    CHECK_FALSE(entry_for(change_of(1), told.told.state, n1, nullptr).has_value());
}

TEST_CASE("asked guests: no disks are adopted that a removed machine may still write") {
    VmsTold told;
    wire::VmLookupResult found = domain(1, "/srv/a");
    guard_all(told, change_of(1), found);
    found = domain(1, "/nas/a");
    found.disks = {{.disk = 7, .storage = 7}};
    ClusterState& state = told.told.state;
    state.removed_machines.push_back({.id = id(9), .name = "n9", .condemnation = 7});
    const VmAnswer answer = entry_for(change_of(1), state, n1, &found);
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().remedy.ends_with("`inquest confirm-off n9 --removed`"));
    told.accept(VmUnguarded{uuid(1), no_member_id, no_member_id});
    CHECK_FALSE(entry_for(change_of(1), state, n1, &found).has_value());
    state.removed_machines.clear();
    CHECK(entry_for(change_of(1), state, n1, &found).has_value());
}

TEST_CASE("asked guests: its owner may let a running VM go, others a stopped one") {
    VmsTold told;
    told.accept(guarded(1));
    const wire::VmUnguardChange change{"vm1"};
    const auto said = [&] { return entry_for(change, told.told.state, n1); };
    REQUIRE(said().has_value());
    CHECK(std::get<VmUnguarded>(said()->body) == VmUnguarded{uuid(1), no_member_id, id(1)});
    told.accept(given(1, 2));
    CHECK_FALSE(said().has_value());
    told.accept(released(1, 2));
    told.accept(given(1, 1, 2));
    REQUIRE(said().has_value());
    CHECK(std::get<VmUnguarded>(said()->body) == VmUnguarded{uuid(1), id(1), id(1)});
    CHECK_FALSE(entry_for(wire::VmUnguardChange{"vm9"}, told.told.state, n1).has_value());
}

TEST_CASE("asked guests: a condemned node does not keep an unguarded VM") {
    VmsTold told;
    told.accept(guarded(1));
    const auto kept_on = [&](const char* node) {
        return entry_for(wire::VmUnguardChange{"vm1", node}, told.told.state, n1);
    };
    REQUIRE(kept_on("n3").has_value());
    condemn(told.told, 3);
    REQUIRE_FALSE(kept_on("n3").has_value());
    CHECK(kept_on("n3").error().why == "n3 is condemned, and cannot define the VM");
    CHECK(kept_on("n2").has_value());
}

TEST_CASE("asked guests: what is wanted, and where") {
    VmsTold told;
    told.accept(guarded(1));
    const auto said = [&](const char* vm, const char* node) {
        return entry_for(wire::VmTargetChange{vm, TargetRole::running, node}, told.told.state);
    };
    REQUIRE(said("vm1", "n2").has_value());
    CHECK(std::get<VmTargetSet>(said("vm1", "n2")->body) ==
          VmTargetSet{uuid(1), TargetRole::running, id(2)});
    CHECK(std::get<VmTargetSet>(said("vm1", "")->body).destination == no_member_id);
    CHECK_FALSE(said("vm1", "n9").has_value());
    CHECK_FALSE(said("vm9", "").has_value());
}

TEST_CASE("asked guests: options change from any node, and the definition stays") {
    VmsTold told;
    told.accept(guarded(1));
    told.accept(given(1, 3));
    const wire::VmLookupResult stale = domain(1, "/srv/old");
    guard_all(told, {.vm = "vm1", .keeps_definition = true, .patch = {{"on_shutdown", "stay-off"}}},
              stale);
    guard_all(told, {.vm = "vm1", .keeps_definition = true, .patch = {{"priority", "9"}}}, stale);
    const VmSettings& settings = told.vm(1).settings;
    CHECK((settings.priority == 9 && on_shutdown(settings) == OnShutdown::stay_off));
    CHECK(settings.definition.text() == "<domain/>");
}

TEST_CASE("asked guests: a start leaves a move alone, and a cancel ends it") {
    VmsTold told;
    told.accept(guarded(1));
    told.accept(given(1, 3));
    const auto want = [&](const wire::VmTargetChange& change) {
        return told.tell(entry_for(change, told.told.state).value().body);
    };
    CHECK(want({.vm = "vm1", .node = "n2", .is_live_only = true}) == "accepted");
    CHECK(want({.vm = "vm1"}) == "already");
    CHECK((told.vm(1).move.is_live_only && !told.vm(1).move.is_cancelled));
    CHECK(want({.vm = "vm1", .from = "n3"}) == "accepted");
    CHECK(told.vm(1).move.is_cancelled);
}

}  // namespace inquest::guests::asked_test

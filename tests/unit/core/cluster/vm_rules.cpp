// The rules for guarded VMs apart from their ownership: definitions, settings, failures and moves.
#include "heartbeat/core/cluster/vm_rules.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::test::vm_rules_test {

TEST_CASE("guest rules: what is guarded") {
    struct Row {
        const char* why;
        std::function<void(VmGuarded&)> change;
        std::string_view outcome;
    };
    const Row rows[] = {
        {"a new one", [](VmGuarded&) {}, "accepted"},
        {"without a uuid", [](VmGuarded& said) { said.uuid = {}; }, "malformed"},
        {"without a name", [](VmGuarded& said) { said.name = ""; }, "malformed"},
        {"a name as long as may be", [](VmGuarded& said) { said.name = std::string(255, 'x'); },
         "accepted"},
        {"a longer one", [](VmGuarded& said) { said.name = std::string(256, 'x'); }, "malformed"},
        {"another VM's name", [](VmGuarded& said) { said.name = "vm1"; }, "vm-name-taken"},
        {"another VM's uuid renames it", [](VmGuarded& said) { said.uuid = uuid(1); }, "accepted"},
        {"both, and nothing new", [](VmGuarded& said) { said = guarded(1); }, "already"},
        {"both, and something new",
         [](VmGuarded& said) {
             said = guarded(1);
             said.settings.priority = 7;
         },
         "accepted"},
        {"no XML", [](VmGuarded& said) { said.settings.definition = VmDefinition(""); },
         "malformed"},
        {"as much XML as may be",
         [](VmGuarded& said) {
             said.settings.definition = VmDefinition(std::string(definition_bytes_max, 'x'));
         },
         "accepted"},
        {"more",
         [](VmGuarded& said) {
             said.settings.definition = VmDefinition(std::string(definition_bytes_max + 1, 'x'));
         },
         "malformed"},
        {"no memory", [](VmGuarded& said) { said.settings.memory_mib = 0; }, "malformed"},
        {"no CPU", [](VmGuarded& said) { said.settings.vcpus = 0; }, "malformed"},
        {"a node twice",
         [](VmGuarded& said) {
             said.settings.allowed = {id(2), id(2)};
         },
         "malformed"},
        {"a group name too long",
         [](VmGuarded& said) { said.settings.group = std::string(64, 'x'); }, "malformed"},
        {"as many restarts as are remembered",
         [](VmGuarded& said) { said.settings.restarts.most = vm_failures_max; }, "malformed"},
        {"restarts within no time",
         [](VmGuarded& said) { said.settings.restarts.window = Duration::zero(); }, "malformed"},
        {"an empty probe", [](VmGuarded& said) { said.settings.probes = {""}; }, "malformed"},
        {"too many probes",
         [](VmGuarded& said) { said.settings.probes.assign(probe_addresses_max + 1, "192.0.2.9"); },
         "malformed"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        guests.accept(guarded(1));
        const std::vector<GuardedVm> before = guests.vms().list;
        VmGuarded said = guarded(2);
        row.change(said);
        CHECK(guests.tell(said) == row.outcome);
        CHECK((guests.vms().list == before) == (row.outcome != "accepted"));
    }
}

TEST_CASE("guest rules: so many are guarded and no more, in the order of their uuids") {
    VmsTold guests(3, 1);
    const auto numbered = [](std::size_t number) {
        VmGuarded said = guarded(static_cast<int>(number));
        said.uuid = {std::byte{1}, static_cast<std::byte>(number),
                     static_cast<std::byte>(number >> 8)};
        return said;
    };
    const auto fill = [&](std::size_t most) {
        while (guests.vms().list.size() < most)
            guests.accept(numbered(guests.vms().list.size() + 1));
        return guests.tell(numbered(most + 1));
    };
    CHECK_MESSAGE(fill(256) == "no-room", "level 1 keeps its limit");
    raise_level(guests.told);
    CHECK(fill(1024) == "no-room");
    for (std::size_t i = 1; i < guests.vms().list.size(); ++i)
        REQUIRE(guests.vms().list[i - 1].uuid < guests.vms().list[i].uuid);
}

TEST_CASE("guest rules: failures are remembered, the newest, until a person wants it again") {
    VmsTold guests = owned_by_n3();
    for (int second = 1; second <= static_cast<int>(vm_failures_max) + 1; ++second)
        guests.accept(failed(1, 3, second));
    CHECK(guests.vm(1).failures.size() == vm_failures_max);
    CHECK(guests.vm(1).failures.front().wall_seconds == 2);
    CHECK(guests.tell(VmFailed{uuid(1), id(3), Incarnation(4), 1, {}, -1}) == "malformed");
    CHECK(guests.tell(VmTargetSet{uuid(9), TargetRole::running}) == "no-vm");
    guests.accept(VmTargetSet{uuid(1), TargetRole::stopped});
    CHECK(guests.vm(1).failures.size() == vm_failures_max);
    guests.accept(VmTargetSet{uuid(1), TargetRole::running});
    CHECK(guests.vm(1).failures.empty());
}

TEST_CASE("guest rules: a domain's XML comes in parts, in their order") {
    const std::string text = std::string(definition_part_bytes_max, 'a') + "b";
    VmGuarded said = guarded(1);
    said.settings.definition = VmDefinition(text);
    const VmDefinition whole =
        VmDefinition::named(said.settings.definition.digest(), said.settings.definition.bytes());
    const DefinitionPart first{whole, 0, text.substr(0, definition_part_bytes_max)};
    const DefinitionPart second{whole, definition_part_bytes_max, "b"};
    const auto other = [](std::uint64_t digest) {
        return DefinitionPart{VmDefinition::named(digest, 9), 0, "x"};
    };
    struct Row {
        const char* why;
        std::vector<DefinitionPart> before;
        ClusterEntry::Body last;
        std::string_view outcome;
    };
    DefinitionPart longer = second;
    longer.text = "bc";
    DefinitionPart wrong = second;
    wrong.text = "c";
    const Row rows[] = {
        {"the first part", {}, first, "accepted"},
        {"the second one without it", {}, second, "no-xml"},
        {"the second one after it", {first}, second, "accepted"},
        {"the second one twice", {first, second}, second, "already"},
        {"more than there is", {first}, longer, "malformed"},
        {"nothing", {first}, DefinitionPart{whole, 0, ""}, "malformed"},
        {"all of it is here", {first, second}, said, "accepted"},
        {"a part is missing", {first}, said, "no-xml"},
        {"it is not the text that was named", {first, wrong}, said, "no-xml"},
        {"begun again after that", {first, wrong, first, second}, said, "accepted"},
        {"three others have come meanwhile",
         {first, other(1), other(2), other(3)},
         second,
         "accepted"},
        {"four others have", {first, other(1), other(2), other(3), other(4)}, second, "no-xml"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        for (const DefinitionPart& part : row.before) guests.told.accept(part);
        CHECK(guests.tell(row.last) == row.outcome);
        if (!std::holds_alternative<VmGuarded>(row.last) || row.outcome != "accepted") continue;
        CHECK(guests.vm(1).settings.definition.text() == text);
        CHECK(guests.vms().partial.empty());
    }
}

TEST_CASE("level 2: two definitions arrive at a time") {
    VmsTold guests(3, 2);
    for (std::uint64_t digest = 1; digest <= 3; ++digest)
        guests.accept(DefinitionPart{VmDefinition::named(digest, 9), 0, "x"});
    CHECK(guests.tell(DefinitionPart{VmDefinition::named(2, 9), 1, "x"}) == "accepted");
    CHECK(guests.tell(DefinitionPart{VmDefinition::named(1, 9), 1, "x"}) == "no-xml");
}

TEST_CASE("guest rules: where its owner lets a guest run") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&)> happens;
        bool runs;
    };
    const auto fail = [](VmsTold& guests, int times, VmFailure::What what, int apart = 1) {
        for (int i = 0; i < times; ++i) guests.accept(failed(1, 3, 1000 + i * apart, what));
    };
    using What = VmFailure::What;
    const Row rows[] = {
        {"it shall run", [](VmsTold&) {}, true},
        {"it shall be stopped",
         [](VmsTold& guests) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::stopped});
         },
         false},
        {"it shall run elsewhere",
         [](VmsTold& guests) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
         },
         false},
        {"it has crashed as often as it may",
         [&](VmsTold& guests) { fail(guests, 3, What::crashed); }, true},
        {"more often", [&](VmsTold& guests) { fail(guests, 4, What::crashed); }, false},
        {"more often, within a longer time",
         [&](VmsTold& guests) { fail(guests, 4, What::crashed, 1201); }, true},
        {"its start has failed: another node may do better",
         [&](VmsTold& guests) { fail(guests, 1, What::start_failed); }, false},
        {"a person wants it anyway",
         [&](VmsTold& guests) {
             fail(guests, 4, What::crashed);
             guests.accept(VmTargetSet{uuid(1), TargetRole::running});
         },
         true},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests = owned_by_n3();
        row.happens(guests);
        CHECK(shall_run_at(guests.vm(1), id(3)) == row.runs);
    }
}

TEST_CASE("guest rules: to where a person moves a VM") {
    VmsTold guests = owned_by_n3();
    CHECK(guests.tell(VmTargetSet{uuid(1), TargetRole::running, id(9)}) == "no-member");
    CHECK(guests.tell(VmTargetSet{uuid(1), TargetRole::stopped, id(2)}) == "malformed");
    CHECK(guests.tell(VmTargetSet{uuid(1), TargetRole::running, id(3)}) == "already");
    guests.told.accept(MaintenanceSet{id(1), Maintenance::on});
    CHECK(guests.tell(VmTargetSet{uuid(1), TargetRole::running, id(1)}) == "in-maintenance");
    guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    guests.accept(released(1, 3));
    guests.accept(given(1, 2, 2));
    CHECK(guests.vm(1).destination == no_member_id);
    CHECK(shall_run_at(guests.vm(1), id(2)));
}

TEST_CASE("guest rules: which node a VM goes back to") {
    struct Row {
        const char* why;
        std::vector<ClusterEntry::Body> said;
        MemberId home;
    };
    const auto work = [](unsigned on) { return MaintenanceSet{id(on), Maintenance::on}; };
    const auto move = [](unsigned to) { return VmTargetSet{uuid(1), TargetRole::running, id(to)}; };
    const Row rows[] = {
        {"it has moved for good", {move(2), released(1, 3), given(1, 2, 2)}, no_member_id},
        {"it makes room", {work(3), move(2)}, id(3)},
        {"it has made room", {work(3), move(2), released(1, 3), given(1, 2, 2)}, id(3)},
        {"a second time: to the first node",
         {work(3), move(2), released(1, 3), given(1, 2, 2), work(2), move(1)},
         id(3)},
        {"a person has placed it since",
         {work(3), move(2), released(1, 3), given(1, 2, 2), move(1)},
         no_member_id},
        {"it is back",
         {work(3), move(2), released(1, 3), given(1, 2, 2), MaintenanceSet{id(3), Maintenance::off},
          move(3), released(1, 2, 2), given(1, 3, 3)},
         no_member_id},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests = owned_by_n3();
        for (const ClusterEntry::Body& said : row.said) guests.told.accept(said);
        CHECK(guests.vm(1).home == row.home);
    }
}

TEST_CASE("guest rules: a failure that is reported twice counts once, but twice at level 3") {
    VmsTold guests = owned_by_n3(3);
    const VmFailed crash = failed(1, 3, 1000, VmFailure::What::crashed);
    guests.accept(crash);
    guests.accept(crash);
    raise_level(guests.told);
    CHECK(guests.tell(crash) == "already");
    guests.accept(failed(1, 3, 1001, VmFailure::What::crashed));
    CHECK(guests.vm(1).failures.size() == 3);
}

}  // namespace inquest::test::vm_rules_test

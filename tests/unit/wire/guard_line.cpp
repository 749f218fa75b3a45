// The line between inquestd and inquest-guardd: what is meant comes through, all else is refused.
#include "heartbeat/wire/local/guard_line.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace inquest::wire::guard_line_test {
namespace {

using namespace std::chrono_literals;

VmUuid uuid(std::size_t number) {
    VmUuid made{};
    made[14] = static_cast<std::byte>(number >> 8);
    made[15] = static_cast<std::byte>(number);
    return made;
}

DesiredState duty_of(std::size_t vms) {
    DesiredState duty{.member = MemberId(2), .node = "n2", .incarnation = Incarnation(7)};
    duty.lease = {{at(90s), 89s}, 5s};
    duty.failures_acked = 3;
    duty.disk_report.questions.resize(disk_questions_max,
                                      {std::string(disk_source_bytes_max, 'q'), 7});
    for (std::size_t i = 0; i < vms; ++i) {
        DesiredVm vm{.uuid = uuid(i),
                     .name = std::string(name_bytes_max, 'v'),
                     .owner = std::string(name_bytes_max, 'n'),
                     .epoch = 4,
                     .goal = VmGoal::run};
        vm.when_isolated = WhenIsolated::keep_running;
        vm.vetoes = Vetoes::overridden;
        vm.digest = 77;
        vm.to = std::string(address_bytes_max, '2');
        vm.ownership_index = 123;
        vm.may_finish_backup = true;
        vm.drift = VmDrift::What::changing;
        if (i < all_disks_max / written_disks_max) vm.disks.resize(written_disks_max);
        duty.vms.push_back(vm);
    }
    return duty;
}

GuardStatus presence_of(std::size_t vms, std::size_t failures) {
    GuardStatus presence{.guests = RunningVms::some, .error = "libvirtd is silent"};
    presence.memory.total_mib = 64'000;
    presence.memory.available_mib = 32'000;
    presence.vcpus = 16;
    for (std::size_t i = 0; i < vms; ++i)
        presence.vms.push_back({uuid(i), 4, VmState::vetoed, std::string(guard_why_bytes_max, 'w'),
                                std::string(guard_storage_bytes_max, 's')});
    for (std::size_t i = 0; i < failures; ++i)
        presence.failures.push_back({static_cast<std::uint32_t>(i + 1), uuid(1), 4,
                                     VmFailure::What::crashed, 1'790'000'000,
                                     std::string(guard_why_bytes_max, 'w')});
    return presence;
}

TEST_CASE("what inquestd tells the guard is the same on both sides") {
    struct Row {
        const char* why;
        GuardOrder order;
    };
    const Row rows[] = {
        {"nothing is guarded", duty_of(0)},
        {"as much as a cluster guards", duty_of(guarded_vms_max)},
        {"the last piece of a domain",
         DefinitionPiece{uuid(1), 9, {"192.0.2.7", "2001:db8::7"}, 12, 9, "</>"}},
        {"the longest piece", DefinitionPiece{uuid(1),
                                              9,
                                              {},
                                              definition_bytes_max,
                                              definition_bytes_max - definition_piece_bytes_max,
                                              std::string(definition_piece_bytes_max, 'x')}},
        {"somebody wants to guard it", VmLookupRequest{"web", 32'768}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const Bytes bytes = encode(row.order);
        CHECK(bytes.size() <= guard_message_bytes_max);
        const auto read = decode_guard_order(bytes);
        REQUIRE(read.has_value());
        CHECK(*read == row.order);
        CHECK_FALSE(decode_guard_report(bytes).has_value());
    }
}

TEST_CASE("what the guard tells inquestd is the same on both sides") {
    struct Row {
        const char* why;
        GuardReport report;
    };
    const Row rows[] = {
        {"nothing runs", presence_of(0, 0)},
        {"all that can be said", presence_of(guarded_vms_max, reported_failures_max)},
        {"starts wait, and a backup runs",
         GuardStatus{.services = {{.uuid = uuid(1), .awaits_start_turn = true},
                                  {.uuid = uuid(2), .has_job = true}},
                     .starts_at_once = 1}},
        {"it lacks a domain", DefinitionChunkRequest{uuid(3), 77, 32'768}},
        {"there is one",
         VmLookupResult{
             "web", {"disk vda is a local file"}, uuid(3), true, 2048, 4, 77, 12, 9, "</>"}},
        {"a VM has changed",
         DefinitionProposal{
             uuid(1), 4, 9, VmDrift::What::changing, "vda", "</>", 16, 1, {{1, 2, true}}}},
        {"all could run here", Preflight{}},
        {"some is not watched", Preflight{.unwatched = {{uuid(1), "net1", "scsi0"}, {uuid(2)}}}},
        {"its disks lie on NFS",
         Preflight{.lock_waits = {{uuid(1), "nfs:192.0.2.9:/vms", std::chrono::seconds(90)},
                                  {uuid(2), "nfs:192.0.2.9:/old", LockWait::until_boot}}}},
        {"as much as hinders them",
         Preflight{std::vector<VmFault>(
             reported_faults_max,
             {VmFault::What::stays_crashed, std::string(vm_fault_bytes_max, 'f'), uuid(3)})}},
        {"there is none", VmLookupResult{.name = "web", .problems = {"no domain has that name"}}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const Bytes bytes = encode(row.report);
        CHECK(bytes.size() <= guard_message_bytes_max);
        const auto read = decode_guard_report(bytes);
        REQUIRE(read.has_value());
        CHECK(*read == row.report);
        CHECK_FALSE(decode_guard_order(bytes).has_value());
    }
}

TEST_CASE("what could mislead the guard is refused") {
    struct Row {
        const char* why;
        Bytes bytes;
    };
    const auto changed = [](auto change) {
        DesiredState duty = duty_of(3);
        change(duty);
        return encode(GuardOrder(duty));
    };
    Bytes with_more = encode(GuardOrder(duty_of(1)));
    with_more.push_back(std::byte{0});
    Bytes cut = encode(GuardOrder(duty_of(1)));
    cut.pop_back();
    const Row rows[] = {
        {"nothing", {}},
        {"a word of another line", {std::byte{0xe0}}},
        {"something is left over", with_more},
        {"something is missing", cut},
        {"longer than a message", Bytes(guard_message_bytes_max + 1, std::byte{0xd0})},
        {"one VM twice", changed([](DesiredState& duty) { duty.vms[1].uuid = duty.vms[0].uuid; })},
        {"out of order", changed([](DesiredState& duty) { std::swap(duty.vms[0], duty.vms[2]); })},
        {"more VMs than a cluster guards",
         changed([](DesiredState& duty) { duty = duty_of(guarded_vms_max + 1); })},
        {"a lease that nobody gives", changed([](DesiredState& duty) { duty.lease.left = 2h; })},
        {"a lease of less than nothing",
         changed([](DesiredState& duty) { duty.lease.left = -1ns; })},
        {"a clock before its zero",
         changed([](DesiredState& duty) { duty.lease.read.raw = -1ns; })},
        {"a part that is none",
         changed([](DesiredState& duty) { duty.vms[0].goal = static_cast<VmGoal>(vm_goals); })},
        {"a piece past the end", encode(GuardOrder(DefinitionPiece{uuid(1), 9, {}, 3, 4, ""}))},
        {"a piece longer than the whole",
         encode(GuardOrder(DefinitionPiece{uuid(1), 9, {}, 3, 1, "xyz"}))},
        {"a domain that is too long",
         encode(GuardOrder(DefinitionPiece{uuid(1), 9, {}, definition_bytes_max + 1, 0, "x"}))},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK_FALSE(decode_guard_order(row.bytes).has_value());
    }
}

TEST_CASE("whatever a hypervisor says, inquestd can read it") {
    GuardStatus said = presence_of(1, reported_failures_max + 1);
    said.error = "two\nlines";
    said.vms[0].why = std::string(5000, '\xff');
    const auto read = decode_guard_report(encode(GuardReport(said)));
    REQUIRE(read.has_value());
    const auto& heard = std::get<GuardStatus>(*read);
    CHECK(heard.error == "two lines");
    CHECK(heard.vms[0].why.size() <= guard_why_bytes_max);
    CHECK(heard.failures.size() == reported_failures_max);

    const VmFault endless{VmFault::What::no_machine, std::string(5000, 'x'), uuid(1)};
    const Preflight many{std::vector<VmFault>(reported_faults_max + 1, endless)};
    const auto unfit = decode_guard_report(encode(GuardReport(many)));
    REQUIRE(unfit.has_value());
    CHECK(std::get<Preflight>(*unfit).faults.size() == reported_faults_max);
}

TEST_CASE("hung writes and the written storages reach inquestd") {
    GuardStatus status = presence_of(1, 0);
    status.disk_faults = {{uuid(0), DiskFault::State::hung, "/a", "writes hang", {"/a", "/b"}}};
    status.written = {"/c"};
    CHECK(decode_guard_report(encode(GuardReport(status))) == GuardReport(status));
}

TEST_CASE("the line reads the versions of 0.5 and its own, and no other") {
    GuardStatus status = presence_of(2, 1);
    status.error_kind = HostError::slow_hypervisor;
    status.vms[0].reason = VmReason::switchover;
    const GuardReport report = status;
    for (const std::uint8_t version : {guard_version_min, guard_version}) {
        CHECK(decode_guard_report(encode(report, version)) == report);
        CHECK(guard_version_of(encode(report, version)) == version);
    }
    for (const std::uint8_t version : std::vector<std::uint8_t>{1, 2, guard_version + 1}) {
        CHECK_FALSE(decode_guard_report(encode(report, version)).has_value());
        CHECK_FALSE(decode_guard_order(encode(GuardOrder(duty_of(1)), version)).has_value());
    }
}

TEST_CASE("the opening of 0.5 has a status without codes, and no desired state") {
    GuardStatus status = presence_of(2, 1);
    status.error_kind = HostError::other;
    CHECK(decode_guard_report(encode(GuardReport(status), guard_opening_version)) ==
          GuardReport(status));
    const GuardOrder lookup = VmLookupRequest{"web", 0};
    CHECK(decode_guard_order(encode(lookup, guard_opening_version)) == lookup);
    CHECK_FALSE(
        decode_guard_order(encode(GuardOrder(duty_of(1)), guard_opening_version)).has_value());
}

TEST_CASE("a lease ends by whichever clock says so first") {
    const LeaseUpdate lease{{at(100s), 90s}, 5s};
    struct Row {
        const char* why;
        ClockSample now;
        Duration left;
    };
    const Row rows[] = {
        {"at once", {at(100s), 90s}, 5s},
        {"both go alike", {at(102s), 92s}, 3s},
        {"the one is slewed", {at(102s), 93s}, 2s},
        {"the machine was suspended", {at(200s), 91s}, 0s},
        {"its last moment", {at(105s) - 1ns, 95s - 1ns}, 1ns},
        {"over", {at(105s), 95s}, 0s},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(remaining(lease, row.now) == row.left);
    }
}

TEST_CASE("a domain comes in pieces that fit together") {
    GuardedVm vm;
    vm.uuid = uuid(5);
    vm.settings.probes = {"192.0.2.7"};
    std::string xml;
    for (std::size_t i = 0; i < definition_bytes_max - 7; ++i)
        xml += static_cast<char>('a' + i % 26);
    vm.settings.definition = VmDefinition(xml);
    std::string whole;
    std::size_t pieces = 0;
    while (whole.size() < xml.size()) {
        const DefinitionPiece piece = piece_of(vm, static_cast<std::uint32_t>(whole.size()));
        REQUIRE_FALSE(piece.definition.empty());
        CHECK(piece.digest == definition_digest(xml, vm.settings.probes));
        whole += piece.definition;
        ++pieces;
    }
    CHECK(whole == xml);
    CHECK(pieces == 32);
    CHECK(piece_of(vm, 2'000'000).definition.empty());
    CHECK(definition_digest("x", {"a"}) != definition_digest("x", {"b"}));
}

}  // namespace
}  // namespace inquest::wire::guard_line_test

// Stored entries keep the rules of their level, and a level refuses the entries of later ones.
#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::test::levels_test {
namespace {

/// Guards vm1 with one disk on that storage, and gives it to member 3.
void run_on(VmsTold& guests, int vm, const std::vector<const char*>& storages, int member = 3) {
    VmSettings settings = vm_settings();
    for (const char* storage : storages)
        settings.disks.push_back(
            {digest_of(storage + std::to_string(vm)), digest_of(storage), false});
    std::sort(settings.disks.begin(), settings.disks.end());
    guests.accept(guarded(vm, settings));
    guests.accept(given(vm, member));
}

/// Member 3 is condemned, and the storage switch `san` has cut it off: the only level, or the
/// first.
void cut_off(VmsTold& guests, std::initializer_list<const char*> levels = {"san", "self"}) {
    guests.told.accept(FencePlanSet{id(3), plan(levels)});
    condemn(guests.told);
    guests.told.accept(begin(guests.told, 0, {id(1)}));
    guests.told.accept(answer(guests.told, 0, id(1)));
}

FenceDevice san_that_covers(std::vector<std::string> storages) {
    FenceDevice device{.name = "san", .agent = "fence_apc", .proves = FenceProof::storage};
    device.options = {{"ip", "san"}};
    device.plugs = {{id(3), "7"}};
    device.covers = std::move(storages);
    return device;
}

}  // namespace

TEST_CASE("levels: what came with a level is refused below it") {
    VmsTold guests(3, 0);
    VmSettings with_disk = vm_settings();
    with_disk.disks = {{1, 2, false}};
    CHECK(guests.tell(guarded(1, with_disk)) == "old-level");
    CHECK(guests.tell(IncarnationBegun{id(2), Incarnation(5), 50, MachineId(9)}) == "old-level");
    CHECK(guests.tell(FenceDeviceSet{san_that_covers({"rbd:vms"})}) == "old-level");
    CHECK(guests.tell(AddressSet{id(2), {path_id(0), "192.0.2.22"}}) == "old-level");
    CHECK(guests.tell(Condemned{.member = id(3), .cause = Cause::no_lease}) == "old-level");
    guests.accept(LevelSet{1, "0.2"});
    CHECK(guests.tell(LevelSet{1, "0.2"}) == "old-level");
    CHECK(guests.tell(LevelSet{supported_level + 1, "9"}) == "old-level");
    CHECK(guests.tell(guarded(1, with_disk)) == "accepted");
    CHECK(guests.tell(IncarnationBegun{id(2), Incarnation(5), 50, MachineId(9)}) == "accepted");
    CHECK(guests.tell(FenceDeviceSet{san_that_covers({"rbd:vms"})}) == "accepted");
}

TEST_CASE("levels: detours need level 5, and paths that the cluster has") {
    VmsTold old(3, 4);
    const std::string path = old.told.state.paths.front().name;
    const RecoveryPolicySet set{{.detour_over = {path}}};
    CHECK(old.tell(set) == "old-level");
    CHECK(old.tell(RecoveryPolicySet{{.mend_bonds = true}}) == "accepted");
    VmsTold guests(3, 5);
    CHECK(guests.tell(RecoveryPolicySet{{.detour_over = {"none"}}}) == "malformed");
    CHECK(guests.tell(RecoveryPolicySet{{.detour_over = {path, path}}}) == "malformed");
    CHECK(guests.tell(set) == "accepted");
}

TEST_CASE("level 1: a cluster has 32 members") {
    CHECK(cluster_of(32, 1).tell(Invited{newcomer(33)}) == EntryRefusal::no_room);
}

TEST_CASE("levels: an entry that lists more than 32 members is of level 2") {
    VmSettings settings = vm_settings();
    for (int number = 1; number <= 32; ++number) settings.allowed.push_back(id(number));
    CHECK(level_of(entry(guarded(1, settings))) == 0);
    settings.allowed.push_back(id(33));
    CHECK(level_of(entry(guarded(1, settings))) == 2);
}

TEST_CASE("addresses: a member's address changes, but never to another member's") {
    VmsTold guests;
    const AddressSet moved{id(2), {path_id(0), "192.0.2.22"}};
    guests.accept(moved);
    CHECK(guests.tell(AddressSet{id(2), {path_id(0), "192.0.2.3"}}) != "accepted");
    CHECK(guests.tell(AddressSet{id(2), {path_id(5), "203.0.113.2"}}) != "accepted");
    CHECK(guests.told.state.member(id(2))->addresses ==
          std::vector{moved.address, newcomer(2).addresses[1]});
}

TEST_CASE("leases: only an owner is condemned for its lease") {
    VmsTold guests;
    Condemned deaf{.member = id(3), .incarnation = Incarnation(4), .silence = 40s};
    deaf.cause = Cause::no_lease;
    for (const int witness : {1, 2}) deaf.testifiers.push_back(id(witness));
    CHECK(guests.tell(deaf) == "not-owner");
    run_on(guests, 1, {"rbd:vms"});
    guests.accept(deaf);
    CHECK_MESSAGE(guests.owned(), "time alone frees nothing");
}

TEST_CASE("level 0: a storage cut frees every VM of the node, also after an upgrade") {
    VmsTold guests = owned_by_n3(0);
    cut_off(guests);
    CHECK(word(condemnation(guests.told).receipt) == "storage_cut");
    CHECK_FALSE(guests.owned(1));
    raise_level(guests.told);
    CHECK_FALSE(guests.owned(1));
}

TEST_CASE("acquittals: a node that has fenced itself waits only for the device's answer") {
    const auto acquit_at = [](Level level) {
        VmsTold guests(3, level);
        cut_off(guests, {"bmc-n3+self"});
        const Acquitted heard{id(3), condemnation(guests.told).index};
        guests.accept(SelfFenceElapsed{id(3), heard.condemnation, 10min});
        return guests.tell(heard);
    };
    CHECK(acquit_at(supported_level) == "accepted");
    CHECK_MESSAGE(acquit_at(0) == "being-fenced", "level 0 keeps its rule");
}

TEST_CASE("acquittals: a node that has fenced itself stays condemned while a device is at work") {
    VmsTold guests;
    guests.told.accept(FencePlanSet{id(3), plan({"bmc-n3+self"})});
    condemn(guests.told);
    guests.told.accept(begin(guests.told, 0, {id(1)}));
    const Acquitted heard{id(3), condemnation(guests.told).index};
    guests.accept(SelfFenceElapsed{id(3), heard.condemnation, 10min});
    CHECK(guests.tell(heard) == "being-fenced");
}

TEST_CASE("storage cuts: free the VMs alone whose every written disk lies on what was cut") {
    struct Row {
        const char* why;
        std::vector<const char*> storages;
        bool is_free;
    };
    const Row rows[] = {
        {"its only disk is there", {"rbd:vms"}, true},
        {"both of its disks are, on two storages", {"rbd:vms", "rbd:ssd"}, true},
        {"its disk is elsewhere", {"nfs:server:/vms"}, false},
        {"one of two is elsewhere", {"rbd:vms", "nfs:server:/vms"}, false},
        {"nobody knows its disks", {}, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        guests.told.accept(FenceDeviceSet{san_that_covers({"rbd:ssd", "rbd:vms"})});
        run_on(guests, 1, row.storages);
        run_on(guests, 2, {"rbd:vms"});
        cut_off(guests);
        CHECK_FALSE(guests.owned(2));
        CHECK(guests.owned(1) == !row.is_free);
        // Where a VM is left, the fencing goes on: it is no proof of the node.
        CHECK(word(condemnation(guests.told).receipt) == (row.is_free ? "storage_cut" : "none"));
        CHECK(guests.tell(given(1, 1, 2)) == (row.is_free ? "accepted" : "owned"));
    }
}

TEST_CASE("storage cuts: a plug that lists addresses must list all of the node's") {
    const std::pair<const char*, bool> rows[] = {{"192.0.2.3, 198.51.100.3", true},
                                                 {"192.0.2.3", false},
                                                 {"192.0.2.3,198.51.100.33", false},
                                                 {"2001:db8::3", false},
                                                 {"10:00:00:90:fa:53:6b:02", true}};
    for (const auto& row : rows) {
        CAPTURE(row.first);
        VmsTold guests;
        FenceDevice device = san_that_covers({"rbd:vms"});
        device.plugs = {{id(3), row.first}};
        guests.told.accept(FenceDeviceSet{device});
        run_on(guests, 1, {"rbd:vms"});
        cut_off(guests);
        CHECK(guests.owned(1) == !row.second);
    }
}

TEST_CASE("storage cuts: free no VM that has gone on to other disks, also not on a person's word") {
    VmsTold guests;
    guests.told.accept(FenceDeviceSet{san_that_covers({"rbd:vms"})});
    run_on(guests, 1, {"rbd:vms"});
    guests.accept(VmDrifted{uuid(1), id(3), Incarnation(4), 1, VmDrift::What::unreachable, "vda"});
    cut_off(guests);
    CHECK(guests.owned(1));
    CHECK(guests.tell(VmTargetSet{uuid(1), TargetRole::running, no_member_id, true}) == "owned");
}

TEST_CASE("storage cuts: the next level follows while the node owns VMs that are not covered") {
    VmsTold guests;
    guests.told.accept(FenceDeviceSet{san_that_covers({"rbd:vms"})});
    run_on(guests, 1, {"nfs:server:/vms"});
    run_on(guests, 2, {"rbd:vms"});
    cut_off(guests, {"san", "bmc-n3", "self"});
    REQUIRE(guests.owned(1));
    // A beat does not end it: the disks that were cut may have another writer by now.
    CHECK(guests.tell(Acquitted{id(3), condemnation(guests.told).index}) == "being-fenced");

    SUBCASE("a device proves more") {
        guests.told.accept(begin(guests.told, 1, {id(2)}));
        guests.told.accept(answer(guests.told, 0, id(2)));
        check_silence(guests.told);
        CHECK(word(condemnation(guests.told).receipt) == "power_off");
        CHECK_FALSE(guests.owned(1));
    }
    SUBCASE("its own watchdog does") {
        guests.accept(SelfFenceElapsed{id(3), condemnation(guests.told).index, 10min});
        CHECK(word(condemnation(guests.told).receipt) == "self_fence_elapsed");
        CHECK_FALSE(guests.owned(1));
    }
    SUBCASE("acquitted after the next level has failed, it has lost what was cut") {
        guests.told.accept(begin(guests.told, 1, {id(2)}));
        guests.told.accept(answer(guests.told, 0, id(2), FenceStatus::failed));
        guests.accept(Acquitted{id(3), condemnation(guests.told).index});
        CHECK(guests.owned(1));
        CHECK_FALSE(guests.vm(2).owner.has_value());
    }
}

TEST_CASE("machines: a newer boot proves something only on the same one") {
    struct Row {
        const char* why;
        std::uint64_t before;
        std::uint64_t now;
        std::string_view outcome;
        bool is_free;
    };
    const Row rows[] = {
        {"the same machine has booted", 7, 7, "accepted", true},
        {"its machine was not known yet", 0, 7, "accepted", true},
        {"another machine: the old one may run on", 7, 8, "other-machine", false},
        {"one that does not say which", 7, 0, "other-machine", false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        if (row.before != 0)
            guests.accept(IncarnationBegun{id(3), Incarnation(4), 40, MachineId(row.before)});
        run_on(guests, 1, {"rbd:vms"});
        CHECK(guests.tell(IncarnationBegun{id(3), Incarnation(5), 50, MachineId(row.now)}) ==
              row.outcome);
        CHECK(guests.owned(1) == !row.is_free);
    }
}

TEST_CASE("machines: another one takes the name over when nothing is left on the old one") {
    VmsTold guests;
    guests.accept(IncarnationBegun{id(3), Incarnation(4), 40, MachineId(7)});
    const IncarnationBegun moved{id(3), Incarnation(5), 50, MachineId(8)};
    run_on(guests, 1, {"rbd:vms"});
    SUBCASE("its VM was stopped there") {
        guests.accept(released(1, 3));
        CHECK(guests.tell(moved) == "accepted");
    }
    SUBCASE("it was proven off") {
        condemn(guests.told);
        CHECK(guests.tell(moved) == "other-machine");
        guests.accept(ConfirmedOff{id(3), condemnation(guests.told).index, "alice"});
        CHECK(guests.tell(moved) == "accepted");
        CHECK_FALSE(guests.owned(1));
    }
    CHECK(guests.told.state.member(id(3))->machine == MachineId(8));
}

TEST_CASE("level 5: the watchdog's time follows a storage cut only where a VM waits for it") {
    const auto receipt_after_wait = [](Level level, bool is_awaited) {
        VmsTold guests(3, level);
        guests.accept(FenceDeviceSet{san_that_covers({"rbd:vms"})});
        run_on(guests, 1, {"rbd:vms"});
        cut_off(guests, {"san", "self"});
        const std::uint64_t index = condemnation(guests.told).index;
        if (is_awaited) guests.tell(HoldSet{id(3), index, Hold::none});
        guests.tell(SelfFenceElapsed{id(3), index, 1h});
        return condemnation(guests.told).receipt;
    };
    CHECK(receipt_after_wait(4, true) == Receipt::storage_cut);
    CHECK(receipt_after_wait(5, false) == Receipt::storage_cut);
    CHECK(receipt_after_wait(5, true) == Receipt::self_fence_elapsed);
}

TEST_CASE("machines: a storage cut does not admit another one") {
    const IncarnationBegun moved{id(3), Incarnation(5), 50, MachineId(8)};
    const auto cut_at = [](VmsTold& guests, Level level) {
        guests = VmsTold(3, level);
        guests.accept(IncarnationBegun{id(3), Incarnation(4), 40, MachineId(7)});
        guests.accept(FenceDeviceSet{san_that_covers({"rbd:vms"})});
        run_on(guests, 1, {"rbd:vms"});
        cut_off(guests);
        REQUIRE(condemnation(guests.told).receipt == Receipt::storage_cut);
        return ConfirmedOff{id(3), condemnation(guests.told).index, "alice"};
    };
    VmsTold guests;
    SUBCASE("level 2 keeps its rule") {
        CHECK(guests.tell(cut_at(guests, 2)) == "already");
        CHECK(guests.tell(moved) == "accepted");
    }
    SUBCASE("the same machine needs no confirmation") {
        cut_at(guests, supported_level);
        CHECK(guests.tell(IncarnationBegun{id(3), Incarnation(5), 50, MachineId(7)}) == "accepted");
    }
    SUBCASE("another machine does") {
        const ConfirmedOff confirmed = cut_at(guests, supported_level);
        CHECK(guests.tell(moved) == "other-machine");
        guests.accept(confirmed);
        CHECK(condemnation(guests.told).receipt == Receipt::storage_cut);
        guests.accept(ConfirmationRevoked{id(3), confirmed.condemnation, "alice"});
        CHECK(condemnation(guests.told).receipt == Receipt::storage_cut);
        CHECK(guests.tell(moved) == "other-machine");
        CHECK_FALSE(guests.owned(1));
        guests.accept(confirmed);
        CHECK(guests.tell(moved) == "accepted");
    }
}

TEST_CASE("guarded VMs: one written disk belongs to one of them") {
    VmsTold guests;
    const auto with = [](std::vector<AgreedDisk> disks) {
        VmSettings settings = vm_settings();
        settings.disks = std::move(disks);
        return settings;
    };
    REQUIRE(guests.tell(guarded(1, with({{5, 1, false}, {9, 1, true}}))) == "accepted");
    CHECK(guests.tell(guarded(2, with({{5, 1, false}}))) == "disk-taken");
    CHECK(guests.tell(guarded(2, with({{5, 1, true}}))) == "disk-taken");
    CHECK(guests.tell(guarded(2, with({{9, 1, false}}))) == "disk-taken");
    CHECK(guests.tell(guarded(2, with({{9, 1, true}}))) == "accepted");
    CHECK(guests.tell(guarded(1, with({{5, 1, false}}))) == "accepted");
    CHECK(guests.tell(guarded(3, with({{7, 1, false}, {6, 1, false}}))) == "malformed");
}

namespace {

VmRedefined as_it_runs(const VmsTold& guests, const std::string& xml, std::uint64_t disk = 5) {
    const VmOwner owner = *guests.vm(1).owner;
    return {.uuid = uuid(1),
            .member = owner.member,
            .incarnation = owner.incarnation,
            .epoch = guests.vm(1).epoch,
            .memory_mib = 2048,
            .vcpus = 2,
            .definition = VmDefinition(xml),
            .disks = {{disk, 1, false}}};
}

std::string_view follow(VmsTold& guests, const VmRedefined& said) {
    auto next = next_to_redefine(guests.vms(), said);
    while (const auto* part = std::get_if<DefinitionPart>(&next)) {
        guests.told.accept(*part);
        next = next_to_redefine(guests.vms(), said);
    }
    return guests.tell(ClusterEntry::Body(said));
}

}  // namespace

TEST_CASE("guarded VMs: the definition follows the owner of this very epoch") {
    VmsTold guests;
    run_on(guests, 1, {"rbd:vms"});
    run_on(guests, 2, {"rbd:vms"});
    VmRedefined said = as_it_runs(guests, "<domain>overlay</domain>");
    SUBCASE("taken over") {
        CHECK(follow(guests, said) == "accepted");
        CHECK(guests.vm(1).settings.definition.text() == "<domain>overlay</domain>");
        CHECK(guests.vm(1).settings.memory_mib == 2048);
        CHECK(follow(guests, said) == "already");
    }
    SUBCASE("of an epoch that is over") {
        ++said.epoch;
        CHECK(follow(guests, said) == "not-owner");
    }
    SUBCASE("of a condemned owner") {
        condemn(guests.told);
        CHECK(follow(guests, said) == "condemned");
    }
    SUBCASE("with another VM's disk") {
        said.disks = guests.vm(2).settings.disks;
        CHECK(follow(guests, said) == "disk-taken");
    }
}

TEST_CASE("guarded VMs: one that others cannot follow starts there alone, or on a person's word") {
    VmsTold guests;
    run_on(guests, 1, {"rbd:vms"});
    const VmDrifted drifted{uuid(1), id(3), Incarnation(4), 1, VmDrift::What::unreachable, "vda"};
    guests.accept(drifted);
    CHECK(guests.tell(drifted) == "already");
    guests.accept(released(1, 3));
    CHECK(guests.tell(given(1, 1, 2)) == "drifted");
    SUBCASE("where its disks are") { CHECK(guests.tell(given(1, 3, 2)) == "accepted"); }
    SUBCASE("a person wants it from what was agreed") {
        guests.accept(VmTargetSet{uuid(1), TargetRole::running, no_member_id, true});
        CHECK(guests.tell(given(1, 1, 2)) == "accepted");
    }
    SUBCASE("a new priority is no such word") {
        VmSettings settings = guests.vm(1).settings;
        settings.priority = 9;
        guests.accept(guarded(1, settings));
        CHECK(guests.tell(given(1, 1, 2)) == "drifted");
    }
    SUBCASE("others reach them again") {
        guests.accept(given(1, 3, 2));
        guests.accept(VmDrifted{uuid(1), id(3), Incarnation(4), 2, VmDrift::What::none, ""});
        guests.accept(released(1, 3, 2));
        CHECK(guests.tell(given(1, 1, 3)) == "accepted");
    }
}

}  // namespace inquest::test::levels_test

// An entry of each kind, and cluster states with every field at its largest.
#pragma once

#include "heartbeat/ledger/message.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/unit/core/cluster/cluster_states.hpp"

#include <limits>
#include <string>
#include <vector>

namespace inquest::test::cluster_samples {

/// Every field at its largest: an address on every path.
inline AgreedMember largest_member(int number) {
    AgreedMember member = newcomer(number);
    member.name = std::string(name_bytes_max, 'n');
    member.role = Role::witness;
    member.maintenance = Maintenance::on;
    member.incarnation = Incarnation(std::numeric_limits<std::uint32_t>::max());
    member.addresses.clear();
    for (int i = 0; i < static_cast<int>(paths_max); ++i) {
        member.addresses.push_back({path_id(i), std::string(address_bytes_max, 'f')});
    }
    return member;
}

inline VoterSet all_testifiers() {
    VoterSet testifiers;
    for (int i = 0; i < static_cast<int>(voters_max); ++i) testifiers.push_back(id(60'000 + i));
    return testifiers;
}

/// Another kind for each number.
inline Watchdog watchdog(std::size_t number) {
    return {static_cast<WatchdogKind>(number % watchdog_kinds), static_cast<Trusted>(number % 2),
            Duration(100 + static_cast<Duration::rep>(number))};
}

inline FenceDevice largest_device(const std::string& name) {
    FenceDevice device{.name = name,
                       .agent = std::string(fence_name_bytes_max, 'a'),
                       .proves = FenceProof::storage,
                       .options = {},
                       .plugs = {},
                       .secrets = std::string(name_bytes_max, 's'),
                       .run_by = {},
                       .timeout = Duration(18)};
    device.options = {{"name", std::string(fence_word_bytes_max, 'v')},
                      {std::string(fence_word_bytes_max, 'n'), "value"}};
    for (int i = 1; i <= static_cast<int>(limits_at(0).members); ++i) {
        device.plugs.push_back({id(i), std::string(8, 'p')});
        device.run_by.push_back(id(i));
    }
    return device;
}

inline FenceTopology largest_plan() {
    FenceTopology plan{.levels = {}, .delay = Duration(19), .priority = 255, .fate = {}};
    plan.fate = std::string(name_bytes_max, 'f');
    const FenceMethod part{FenceMethod::Kind::device, std::string(fence_name_bytes_max, 'd')};
    plan.levels = std::vector<FenceLevel>(fence_levels_max, FenceLevel(fence_parts_max, part));
    plan.levels.back().back() = {FenceMethod::Kind::self_fencing, ""};
    return plan;
}

inline FenceAttempt largest_attempt() {
    FenceAttempt attempt{.index = 99, .fence_level = 3, .tasks = {}, .wall_seconds = -3};
    for (std::size_t i = 0; i < fence_parts_max; ++i)
        attempt.tasks.push_back({.method = {FenceMethod::Kind::device, "bmc"},
                                 .proves = FenceProof::storage,
                                 .by = id(7),
                                 .result = static_cast<FenceStatus>(i % fence_statuses),
                                 .why = std::string(fence_why_bytes_max, 'w')});
    return attempt;
}

inline VmSettings largest_settings() {
    VmSettings settings;
    settings.priority = 65535;
    settings.group = std::string(name_bytes_max, 'g');
    for (int i = 1; i <= static_cast<int>(limits_at(0).members); ++i)
        settings.allowed.push_back(id(i));
    settings.on_isolation = OnIsolation::keep_running;
    settings.restarts = {.most = 15, .window = Duration(20)};
    settings.probes.assign(probe_addresses_max, std::string(address_bytes_max, 'a'));
    settings.memory_mib = ~std::uint32_t{0};
    settings.vcpus = 65535;
    settings.definition = VmDefinition("<domain/>");
    return settings;
}

inline std::vector<AgreedDisk> most_disks(std::size_t count = inline_disks_max) {
    std::vector<AgreedDisk> disks;
    for (std::size_t i = 1; i <= count; ++i)
        disks.push_back({i << 40, ~std::uint64_t{i}, i % 2 == 0});
    return disks;
}

/// One with the longest XML, and others.
inline GuardedVms guarded_vms() {
    GuardedVms vms;
    for (int i = 1; i <= 3; ++i) {
        GuardedVm vm;
        vm.uuid = {static_cast<std::byte>(i)};
        vm.name = "vm" + std::to_string(i);
        vm.settings = largest_settings();
        vm.target_role = TargetRole::running;
        vm.destination = id(i);
        vm.epoch = 7;
        if (i > 1) vm.owner = VmOwner{id(i), Incarnation(4), 5, 6};
        vm.failures.assign(vm_failures_max, {VmFailure::What::crashed, id(i), 7, wall_seconds_max});
        vms.list.push_back(vm);
    }
    vms.list[0].settings.definition =
        VmDefinition(std::string(limits_at(0).definition_bytes_of_vm, 'x'));
    vms.partial = {{VmDefinition::named(1, 2), "x"}, {VmDefinition::named(3, 4), "yz"}};
    return vms;
}

/// One of each sentence, with values that differ from a blank one's.
inline std::vector<ClusterEntry> one_of_each() {
    const Timing timing{Duration(1), Duration::max(), Duration::min(), Duration(-1),
                        Duration(2), Duration(3),     Duration(4),     Duration(5)};
    std::vector<ClusterEntry> all;
    const auto add = [&](ClusterEntry::Body body) {
        all.push_back(entry(std::move(body), 0x1122334455667788));
        all.back().wall_seconds = -5;
    };
    AgreedPath settings = path("lan-a", "sw-a");
    settings.kind = PathKind::disk;
    settings.admin = Switched::off;
    add(Founded{"lab", {std::byte{1}, std::byte{2}}, timing});
    add(PathSet{path_id(15), settings});
    add(TimingSet{timing});
    add(Invited{largest_member(65535)});
    add(Joined{id(2), secret_of(9)});
    add(VoteSet{id(3), Vote::yes});
    add(Removed{id(4), key(3)});
    add(KeyAdded{key(255)});
    add(KeyTakesOver{KeyNumber{7}});
    add(ArmedSet{Armed::yes});
    add(MaintenanceSet{id(5), Maintenance::on});
    add(IncarnationBegun{id(6), Incarnation(7), 8});
    add(Reinvited{id(7), Role::witness, Vote::no, secret_of(8), largest_member(7).addresses});
    add(Recovered{5, id(8), key(4), std::string(name_bytes_max, 'r'), -6});
    add(Condemned{id(9), Incarnation(10), Hold::too_many, Duration(11), all_testifiers(), -7,
                  std::string(name_bytes_max, 'o')});
    add(Acquitted{id(10), std::uint64_t{1} << 40});
    add(ConfirmedOff{id(11), std::uint64_t{1} << 41, std::string(name_bytes_max, 'p')});
    add(HoldLifted{id(12), std::uint64_t{1} << 42});
    add(SelfFencingSet{id(13),
                       Incarnation(14),
                       std::uint64_t{1} << 43,
                       {WatchdogKind::shared, Trusted::yes, Duration(15)}});
    add(SelfFenceElapsed{id(14), std::uint64_t{1} << 44, Duration(16)});
    add(NoVmsDeclared{id(15), std::uint64_t{1} << 45});
    add(FenceDeviceSet{largest_device("d")});
    add(FenceDeviceDropped{std::string(fence_name_bytes_max, 'd')});
    add(FencePlanSet{id(16), largest_plan()});
    add(FenceRateLimitSet{{.limit = 255, .window = Duration(17)}});
    add(FenceBegun{id(17), std::uint64_t{1} << 46, 65535, 255,
                   std::vector<MemberId>(fence_parts_max, id(18)), -8});
    add(FenceResultRecorded{id(18), std::uint64_t{1} << 47, std::uint64_t{1} << 48, 255, id(19),
                            FenceStatus::failed, std::string(fence_why_bytes_max, 'w')});
    add(ConfirmationRevoked{id(20), std::uint64_t{1} << 49, std::string(name_bytes_max, 'q')});
    add(DefinitionPart{VmDefinition::named(~std::uint64_t{0}, 2000), 1000,
                       std::string(definition_part_bytes_max, '<')});
    const VmUuid vm{std::byte{21}};
    add(VmGuarded{vm, std::string(name_bytes_max, 'v'), largest_settings(),
                  VmGuarded::Running{id(22), Incarnation(23)}});
    add(VmUnguarded{vm, id(24)});
    add(VmTargetSet{vm, TargetRole::running, id(25)});
    add(VmAssigned{vm, id(26), Incarnation(27), std::uint64_t{1} << 50});
    add(VmReleased{vm, id(28), Incarnation(29), std::uint64_t{1} << 51});
    add(VmFailed{vm, id(30), Incarnation(31), std::uint64_t{1} << 52, VmFailure::What::crashed,
                 -10});

    // What came with level 1.
    add(IncarnationBegun{id(6), Incarnation(7), 8, MachineId(~std::uint64_t{0})});
    FenceDevice device = largest_device("d");
    device.covers = {"rbd:vms", "wwn:0x5000c500a1b2c3d4"};
    add(FenceDeviceSet{device});
    VmSettings with_disks = largest_settings();
    with_disks.disks = most_disks();
    add(VmGuarded{vm, std::string(name_bytes_max, 'v'), with_disks,
                  VmGuarded::Running{id(22), Incarnation(23)}});
    add(VmTargetSet{vm, TargetRole::running, id(25), true});
    add(LevelSet{supported_level, std::string(version_name_bytes_max, '1')});
    add(VmRedefined{vm, id(32), Incarnation(33), std::uint64_t{1} << 53, 2048, 2,
                    VmDefinition::named(5, 6), most_disks()});
    add(VmDrifted{vm, id(34), Incarnation(35), std::uint64_t{1} << 54, VmDrift::What::unreachable,
                  std::string(drift_bytes_max, 'd')});
    add(AddressSet{id(36), {path_id(15), "2001:db8::36"}});
    add(Condemned{.member = id(37), .testifiers = all_testifiers(), .cause = Cause::power_off});
    add(FenceBegun{id(38), 1, 2, 3, {id(39)}, 4, Duration(5)});
    add(VmReleased{vm, id(40), Incarnation(41), 6, std::string(last_stop_bytes_max, 'h')});
    add(VmFailed{vm, id(42), Incarnation(43), 7, VmFailure::What::shut_down, 8});
    with_disks.shutdown_timeout = shutdown_timeout_max;
    add(VmGuarded{vm, std::string(name_bytes_max, 'v'), with_disks,
                  VmGuarded::Running{id(22), Incarnation(23)}});

    // What came with level 3: each of those as a request of that level, and the new sentences.
    for (ClusterEntry stamped : std::vector(all)) {
        stamped.asked_after = std::uint64_t{1} << 55;
        all.push_back(stamped);
    }
    add(NoChange{EntryRefusal::withdrawn});
    add(UnfencingBegun{id(44), Incarnation(45), std::string(fence_name_bytes_max, 'd'), 9});
    add(OrderEnded{id(46), 10, Duration(11)});
    add(HoldSet{id(52), 14, Hold::storm});
    add(EnforcementSet{id(53), Incarnation(54), 15, Enforcement::off});
    add(PowerReported{id(58), Incarnation(59), {.name = "bmc", .agent = "fence_ipmilan"}, true});
    add(MaintenanceSet{id(55), Maintenance::on, true});
    add(Condemned{.member = id(56), .user = "p", .is_confirmed_off = true});
    add(FenceBegun{.member = id(57), .reported_off = true});
    add(FenceBegun{.member = id(57), .keeps_others = true});
    add(Condemned{.member = id(56), .cause = Cause::panic});
    add(FencePlanSet{id(48), {.panic_delay = Duration(9)}});
    add(Acquitted{id(47), 12, Duration(13)});
    add(FencePlanSet{id(48), {.any_outlet_suffices = true}});
    add(VmGuarded{vm, "v", largest_settings(), std::nullopt, VmDefinition::named(7, 8)});
    add(VmRedefined{.uuid = vm, .extended = VmDefinition::named(7, 8)});
    add(VmTargetSet{.uuid = vm, .from = id(49)});
    add(VmUnguarded{vm, id(50), id(51)});
    add(VmUnguardDone{vm, 14, id(52)});
    add(VmMoveFailed{vm, id(60), Incarnation(61), 16, 17, FailedMove::Cause::needs_restart, "no"});
    add(OvercommitSet{50});
    add(RecoveryPolicySet{
        {OnStorageLoss::recover, storage_timeout_max, true, OnNetworkLoss::migrate, true, true}});
    add(VmMoveOrdered{vm, 18, {MoveCause::affinity, id(1), id(2), 19}});
    add(PowerOnSet{id(3), {PowerOn::Stage::failed, 20, id(4), "alice", "no answer"}, 21});
    add(VmHandover{vm, id(5), Incarnation(6), 22, HandoverStep::release, 23, "a task"});
    add(NotifyTarget{std::string(name_bytes_max, 'n'), std::string(notify_text_bytes_max, 's')});
    add(Notified{std::string(name_bytes_max, 'n'), std::string(notify_text_bytes_max, 't')});
    add(Condemned{.member = id(56), .user = "n56", .cause = Cause::lost_storage});
    add(FenceBegun{.member = id(57), .was_found_on = true});
    add(VmAssigned{.uuid = vm, .member = id(58), .is_early = true});
    add(VmTargetSet{.uuid = vm, .destination = id(62), .is_live_only = true});
    add(VmReleased{.uuid = vm, .migrated_to = id(63), .is_paused = true});
    add(VmStartupChanged{vm, {2, 30, startup_seconds_max}});
    add(VmProgressed{vm, id(1), Incarnation(2), 3, StartProgress{20, true}});
    add(ClusterTargetSet{TargetRole::stopped});
    add(VmTargetSet{.target_role = TargetRole::stopped, .is_cluster_stop = true});
    add(FindingMuted{"path-down", std::string(mute_subject_bytes_max, 's'), "alice", 1, 2});
    add(TokenUsed{id(7), secret_of(8), secret_of(9)});
    add(ShutdownSet{id(1), Incarnation(2), false});
    add(HardwareReported{id(1), Incarnation(2), HardwareId(3), BmcIdentity(4)});
    add(DevicesContradicted{id(1),
                            Incarnation(2),
                            3,
                            {"a", "b"},
                            Contradiction::Evidence::false_fence,
                            BmcIdentity(4)});
    add(PowerOffChecked{id(1), 2, Duration(3), std::vector<MemberId>(members_max, id(4))});
    add(FenceBegun{.member = id(1), .by = {id(2)}, .heard = {id(2), id(3)}});
    add(FenceResultRecorded{.member = id(1), .why = "", .identity = BmcIdentity(2)});
    add(DevicesConfirmed{id(1), "alice"});
    add(ContradictionEnded{id(1), "bmc", 2, BmcIdentity(3)});
    add(RemovedMachineOff{id(1), Receipt::power_off, Duration(2), "alice"});
    return all;
}

/// Every list at its longest, and every word of what is said of members among them.
inline ClusterState full_state() {
    ClusterState state{.index = 1 << 20, .hash = ~std::uint64_t{0}, .name = "lab"};
    state.generation = 3;
    state.armed = Armed::yes;
    state.timing = Timing::fast();
    state.timing_index = state.index - 1;
    for (int i = 0; i < static_cast<int>(paths_max); ++i) {
        state.paths.push_back(path("lan-" + std::string(1, static_cast<char>('a' + i)), "sw"));
    }
    for (int i = 1; i <= static_cast<int>(limits_at(0).members); ++i) {
        state.members.push_back(largest_member(i * 2000));
        const auto number = static_cast<std::size_t>(i);
        state.members.back().self_fencing =
            SelfFencing{.watchdog = watchdog(number), .lease = Duration(i)};
        state.members.back().fence = largest_plan();
        state.members.back().condemnation = {.index = 77,
                                             .incarnation = state.members.back().incarnation,
                                             .hold = Hold::too_many,
                                             .silence = Duration(5),
                                             .testifiers = all_testifiers(),
                                             .wall_seconds = -9,
                                             .receipt = static_cast<Receipt>(number % receipts),
                                             .user = std::string(name_bytes_max, 'p'),
                                             .hold_lifted = i % 2 == 0,
                                             .attempts = 65535,
                                             .attempt = largest_attempt()};
    }
    for (int i = 0; i < static_cast<int>(tombstones_max); ++i) {
        state.tombstones.push_back({id(i + 1), std::string(name_bytes_max, 't'), 1000});
    }
    state.keys = {key(1), key(2)};
    state.key_waiting = KeyNumber{2};
    for (std::uint64_t i = 1; i <= requests_max; ++i) {
        const auto outcome = static_cast<EntryRefusal>(i % entry_refusals);
        state.requests.push_back({RequestId(i), outcome, i});
    }
    state.newest_id = MemberId(65535);
    for (std::uint32_t i = 1; i <= recoveries_max; ++i)
        state.recoveries.push_back({i + 1, i, id(1), std::string(name_bytes_max, 'r'), -1});
    for (std::size_t i = 0; i < limits_at(0).fence_devices; ++i)
        state.devices.push_back(largest_device(std::string(1, static_cast<char>('A' + i))));
    state.storm = {.limit = 16, .window = Duration(6)};
    for (std::uint64_t i = 1; i <= recent_fences_max; ++i)
        state.fences.push_back({i, id(1), -static_cast<std::int64_t>(i)});
    state.vms = guarded_vms();
    return state;
}

/// The same with all that a state got at level 1.
inline ClusterState newest_state() {
    ClusterState state = full_state();
    state.level = supported_level;
    for (AgreedMember& member : state.members) {
        member.machine = MachineId(std::uint64_t{member.id.value} << 40);
        member.condemnation->fenced_storages = {1, 2, ~std::uint64_t{0}};
    }
    for (FenceDevice& device : state.devices) device.covers = {"rbd:vms"};
    for (GuardedVm& vm : state.vms.list) {
        vm.settings.disks = most_disks();
        vm.drift = {VmDrift::What::changing, id(1), std::string(drift_bytes_max, 'd')};
    }
    return state;
}

/// The same with all that it got at level 3.
inline ClusterState state_of_level_3() {
    ClusterState state = newest_state();
    for (AgreedMember& member : state.members) {
        member.unfencings.assign(open_unfencings_max, {"san", {5, fence_timeout_max}});
        member.revocation_index = 6;
        member.failures = {1, 2};
        member.power_on = PowerOn{PowerOn::Stage::failed, 3, id(1), "alice", "no answer"};
        member.powered_on_at = 4;
        member.condemnation->was_found_on = true;
        member.reported_on = {"bmc", "pdu"};
        member.fence.any_outlet_suffices = true;
        member.condemnation->abandoned = OpenOrder{7, Duration(8)};
        member.condemnation->attempt->tasks[0].races_unfencing = true;
        member.condemnation->earlier.assign(fence_levels_max - 1, *member.condemnation->attempt);
        member.condemnation->cause = Cause::panic;
        member.fence.panic_delay = panic_delay_max;
    }
    state.vms.list[0].settings.disks = most_disks(written_disks_max);
    state.vms.list[0].settings.options = {{"a", ""}, {"b", std::string(255, 'v')}};
    state.vms.list[0].settings.definition = VmDefinition(std::string(definition_bytes_max, 'x'));
    state.vms.list[0].name = std::string(vm_name_bytes_max, 'n');
    state.vms.list[1].move = {11, true, true};
    state.vms.list[2].failed_move = FailedMove{id(1), FailedMove::Cause::cancelled, "by hand"};
    state.overcommit_percent = 50;
    state.notify_targets = {{"mail", "{}"}};
    state.recovery = RecoveryPolicy{.power_on = true};
    state.vms.unguarded = {{{std::byte{8}}, "a", 9, id(1), VmDefinition("<domain/>"), {id(1)}},
                           {{std::byte{9}}, "b", 10, id(1), {}, {id(2), id(3)}}};
    return state;
}

}  // namespace inquest::test::cluster_samples

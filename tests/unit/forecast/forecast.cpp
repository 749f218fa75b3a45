// What the simulator does not have: real agents' times, probes, storages, room, and the advice.
#include "heartbeat/forecast/forecast.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/fence_text.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>

namespace inquest::forecast::forecast_test {
namespace {

using namespace std::chrono_literals;
using Words = std::vector<std::string>;

const MemberId n1(1), n2(2), n3(3);

/// Three armed nodes as the wizard leaves them. The tests ask about n1, which runs db.
struct Rack {
    Rack() {
        state.level = supported_level;
        state.armed = Armed::yes;
        state.timing = Timing::founding();
        state.newest_id = n3;
        state.paths = {{"lan", PathKind::udp, "sw-a"}};
        for (const MemberId id : {n1, n2, n3}) {
            const std::string name = fmt::format("n{}", id.value), bmc = "bmc-" + name;
            state.devices.push_back({.name = bmc, .agent = "fence_ipmilan"});
            state.members.push_back(
                {.id = id,
                 .name = name,
                 .votes = Vote::yes,
                 .join_state = AgreedMember::JoinState::joined,
                 .boot_tag = 7,
                 .addresses = {{PathId(0), fmt::format("192.0.2.{}", id.value)}},
                 .self_fencing = SelfFencing{{WatchdogKind::hardware, Trusted::yes, 9s}, 30s},
                 .fence = {.levels = {*parse_level(bmc), *parse_level("self")}},
                 .reported_on = {bmc},
                 .bmc = BmcIdentity(id.value)});
        }
        state.vms.list.push_back({.name = "db",
                                  .settings = {.disks = {{1, digest_of("rbd:vms")}}},
                                  .target_role = TargetRole::running,
                                  .owner = VmOwner{n1, {}, 7}});
        inputs.probes = {{n2, n1, "bmc-n1", true, 300ms}};
        inputs.vms = {{}};
    }

    AgreedMember& node() { return state.members.front(); }

    void set_levels(const Words& levels) {
        node().fence.levels.clear();
        for (const std::string& level : levels) node().fence.levels.push_back(*parse_level(level));
    }

    void add_ceph(const std::string& monitors) {
        state.devices.push_back({.name = "ceph",
                                 .agent = "fence_ceph",
                                 .proves = FenceProof::storage,
                                 .options = {{"mon_host", monitors}},
                                 .plugs = {{n1, "192.0.2.1"}},
                                 .covers = {"rbd:vms"}});
        set_levels({"bmc-n1+ceph", "bmc-n1", "ceph", "self"});
    }

    /// Another VM of n1.
    VmUuid add_vm(const char* name, const ServiceOptions& options) {
        GuardedVm vm = state.vms.list.front();
        vm.name = name;
        vm.uuid[0] = static_cast<std::byte>(state.vms.list.size());
        set_service_options(vm.settings, options);
        return state.vms.list.emplace_back(vm).uuid;
    }

    std::string after(Fault fault) const {
        return brief(forecast_of(state, inputs).nodes.front().after(fault));
    }

    /// Empty: it has no forecast.
    std::string after(ServiceFault fault) const {
        const auto outages = forecast_of(state, inputs).nodes.front().service_outages;
        return outages.contains(fault) ? brief(outages.at(fault)) : "";
    }

    /// In whole seconds, rounded.
    static std::string brief(const Outage& outage) {
        if (!outage.length) return "never: " + outage.why;
        return fmt::format("{}: {}", (*outage.length + 500ms) / 1s, outage.why);
    }

    /// The changes that help n1, with its new time.
    Words advice() const {
        Words all;
        for (const Advice& one : forecast_of(state, inputs).advice) {
            if (one.nodes.front() == "n1")
                all.push_back(fmt::format("{} {}", one.change, (one.after + 500ms) / 1s));
        }
        return all;
    }

    bool advises(const std::string& change) const {
        return std::ranges::any_of(
            advice(), [&](const std::string& one) { return one.starts_with(change + " "); });
    }

    ClusterState state;
    Inputs inputs;
};

}  // namespace

TEST_SUITE("forecast") {
    TEST_CASE_FIXTURE(Rack, "a BMC and the board's watchdog") {
        CHECK(after(Fault::power_off) == "2: its BMC reports it off");
        CHECK(after(Fault::hang) == "14: its BMC switches it off after 10s of silence");
        CHECK(after(Fault::panic) == after(Fault::hang));
        CHECK(after(Fault::power_and_bmc) ==
              "40: its BMC has no power, so its lease (30s) and its watchdog (9s) must run out");
        CHECK(advice() == Words{"power-strip 14"});
        inputs.nodes = {{.member = n1, .announces_panic = true}};
        CHECK(after(Fault::panic) == "5: its BMC switches it off after its panic message");
        CHECK_FALSE(advises("panic"));
    }

    TEST_CASE_FIXTURE(Rack, "an off ends the wait only after an on") {
        node().reported_on.clear();
        CHECK(after(Fault::power_off).starts_with("12: "));
    }

    TEST_CASE_FIXTURE(Rack, "an off ends no wait if the BMC has no identity") {
        node().bmc = {};
        CHECK(after(Fault::power_off) == "12: its BMC switches it off after 10s of silence");
    }

    TEST_CASE_FIXTURE(Rack, "an untrusted watchdog-mux never follows a dead BMC") {
        node().self_fencing->watchdog = {WatchdogKind::shared, Trusted::no, 141s};
        set_levels({"bmc-n1"});
        CHECK(after(Fault::power_and_bmc) ==
              "never: its BMC has no power, and its watchdog is not trusted");
        CHECK(advice() == Words{"power-strip 14", "board-watchdog 76", "trust-watchdog 172"});
        inputs.has_softdog = true;
        CHECK_FALSE(advises("trust-watchdog"));
    }

    TEST_CASE_FIXTURE(Rack, "a VM that keeps running rules the watchdog out") {
        set_levels({"bmc-n1"});
        CHECK(advises("self-level"));
        state.vms.list[0].settings.on_isolation = OnIsolation::keep_running;
        CHECK(after(Fault::power_and_bmc) ==
              "never: its BMC has no power, and no fencing level relies on its watchdog alone");
        CHECK(advice() == Words{"power-strip 14"});
    }

    TEST_CASE_FIXTURE(Rack, "a shorter lease is advised only with an independent third path") {
        CHECK_FALSE(advises("lease"));
        state.paths.push_back({"disk", PathKind::disk, "san"});
        node().addresses.push_back({PathId(1), "slot-1"});
        CHECK(std::ranges::count(advice(), "lease 22") == 1);
        SUBCASE("the disk lies behind the LAN's switch") { state.paths[1].fate = "sw-a"; }
        SUBCASE("RDMA is the only path") {
            state.paths[0].kind = PathKind::rdma;
            state.paths[1].admin = Switched::off;
        }
        CHECK_FALSE(advises("lease"));
    }

    TEST_CASE_FIXTURE(Rack, "a long lease delays only the VMs that no device frees") {
        const auto waiting = [&](std::size_t position) {
            return forecast_of(state, inputs)
                .nodes[position]
                .after(Fault::power_and_bmc)
                .long_lease_vms;
        };
        CHECK(waiting(0).empty());
        state.timing.lease = node().self_fencing->lease = 4min;
        CHECK(waiting(0) == Words{"db"});
        CHECK_MESSAGE(waiting(1).empty(), "n2 runs no VM");
        add_ceph("192.0.2.11");
        CHECK(after(Fault::power_and_bmc).starts_with("12: "));
        add_vm("mail", {});
        state.vms.list[1].settings.disks = {{2, digest_of("nfs:nas")}};
        CHECK(waiting(0) == Words{"mail"});
    }

    TEST_CASE_FIXTURE(Rack, "it advises to cover a pool that was added later") {
        add_ceph("192.0.2.11");
        CHECK_FALSE(advises("cover"));
        state.vms.list[0].settings.disks = {{2, digest_of("rbd:fast")}};
        inputs.vms[0].is_on_rbd = true;
        CHECK(after(Fault::power_and_bmc).starts_with("40: "));
        CHECK(std::ranges::count(advice(), "cover 12") == 1);
    }

    TEST_CASE_FIXTURE(Rack, "a device that no member reaches is not ready") {
        inputs.probes = {{n2, n1, "bmc-n1", false}};
        CHECK(after(Fault::power_off).starts_with("40: its BMC is not ready, so its lease"));
        CHECK(advises("repair-device"));
        inputs.probes.push_back({n3, n1, "bmc-n1", true});
        CHECK(after(Fault::power_off).ends_with(": its BMC reports it off"));
    }

    TEST_CASE_FIXTURE(Rack, "a probe's duration is the measure of its device, and of like ones") {
        inputs.probes = {{n2, n1, "bmc-n1", true, 4s}};
        CHECK(after(Fault::hang) ==
              "29: its BMC switches it off after 10s of silence; each query takes about 4s");
        CHECK(advises("faster-bmc"));
        inputs.probes = {{n2, n3, "bmc-n3", true, 4s}};
        CHECK(after(Fault::hang).starts_with("29: "));
        inputs.probes = {{n2, n1, "bmc-n1", true, 15s}};
        CHECK(after(Fault::hang).starts_with("40: its BMC exceeds its timeout, so"));
    }

    TEST_CASE_FIXTURE(Rack, "forecast: corosync's membership forms beside the fencing") {
        const std::string hang = after(Fault::hang);
        CHECK_FALSE(advises("corosync"));
        inputs.corosync_wait = {6875ms, 2475ms};
        CHECK(after(Fault::power_off) == "7: Proxmox VE waits until corosync has dropped it");
        CHECK(after(Fault::hang) == hang);
        CHECK(advises("corosync"));
        SUBCASE("the administrator's own timers") { inputs.corosync_wait = {22s, 22s}; }
        SUBCASE("the disks stay locked for longer") { inputs.vms.front().lock_wait = 30s; }
        CHECK_FALSE(advises("corosync"));
    }

    TEST_CASE_FIXTURE(Rack, "a cipher suite is advised only for a slow BMC that lacks one") {
        const auto advises_suite = [&] {
            return std::ranges::any_of(forecast_of(state, inputs).advice, [](const Advice& one) {
                return one.what.find("cipher suite") != std::string::npos;
            });
        };
        inputs.probes = {{n2, n1, "bmc-n1", true, 4s}};
        state.devices[0].options = {{"lanplus", "1"}};
        CHECK(advises_suite());
        state.devices[0].options = {{"cipher", "17"}, {"lanplus", "1"}};
        CHECK_FALSE(advises_suite());
        CHECK(advises("faster-bmc"));
    }

    TEST_CASE_FIXTURE(Rack, "a device's own delay is not overtaken") {
        state.devices[0].options = {{"delay", "15"}};
        state.devices.push_back({.name = "strip", .agent = "fence_apc"});
        set_levels({"bmc-n1", "strip"});
        CHECK(after(Fault::power_and_bmc).starts_with("29: its BMC has no power, so strip"));
    }

    TEST_CASE_FIXTURE(Rack, "a device that only a missing node may run") {
        state.devices[0].run_by = {n3};
        state.members[2].votes = state.members[0].votes = Vote::no;
        inputs.nodes = {{.member = n3, .is_up = false}};
        set_levels({"bmc-n1"});
        CHECK(after(Fault::hang).starts_with("never: no other node that is up may run bmc-n1"));
    }

    TEST_CASE_FIXTURE(Rack, "what keeps a node from being condemned") {
        SUBCASE("disarmed") {
            state.armed = Armed::no;
            CHECK(after(Fault::power_off) == "never: the cluster is not armed");
            CHECK(advice() == Words{"arm 2"});
        }
        SUBCASE("another voter is down") {
            inputs.nodes = {{.member = n3, .is_up = false}};
            CHECK(after(Fault::hang) ==
                  "never: the other nodes have no quorum without it (votes: 1 left, 2 needed)");
            CHECK(advises("votes"));
        }
        SUBCASE("maintenance") {
            node().maintenance = Maintenance::on;
            CHECK(after(Fault::power_off).starts_with("2: "));
            node().keeps_vms = true;
            CHECK(after(Fault::power_off) == "never: maintenance mode exempts it from fencing");
        }
    }

    TEST_CASE_FIXTURE(Rack, "a VM without room stays down, unless it is stopped anyway") {
        inputs.vms[0].has_room = false;
        CHECK(after(Fault::power_off) == "never: no other node can take db");
        CHECK(advice() == Words{"room 2"});
        state.vms.list[0].target_role = TargetRole::stopped;
        CHECK(after(Fault::power_off).starts_with("2: "));
        CHECK(forecast_of(state, inputs).nodes[0].vms == 0);
    }

    TEST_CASE_FIXTURE(Rack, "room that maintenance mode withholds needs no more memory") {
        inputs.vms[0].has_room = false;
        inputs.vms[0].has_room_after_maintenance = true;
        CHECK(advice() == Words{"maintenance 2"});
    }

    TEST_CASE_FIXTURE(Rack, "room on a node with an open fence order is a wait, and not never") {
        inputs.vms[0].room_wait = 68s;
        CHECK(after(Fault::power_off).starts_with("69: the nodes that have room wait"));
    }

    TEST_CASE_FIXTURE(Rack, "an empty node in maintenance is not fenced") {
        state.vms.list.clear();
        node().maintenance = Maintenance::on;
        CHECK(after(Fault::hang) == "0: it is in maintenance mode, and runs no VMs");
        CHECK(advice().empty());
    }

    TEST_CASE_FIXTURE(Rack, "a node that is not heard is down, also without a condemnation") {
        inputs.nodes = {{.member = n1, .is_up = false}};
        CHECK(forecast_of(state, inputs).nodes[0].is_down);
        CHECK(advice().empty());
    }

    TEST_CASE_FIXTURE(Rack, "no VM starts while corosync has no spare vote") {
        inputs.corosync_wait = {CorosyncWait::max, 12s};
        CHECK(after(Fault::power_off) ==
              "never: corosync has no quorum without it, so Proxmox VE starts no VM");
        CHECK(advice() == Words{"qdevice 13"});
        inputs.nodes = {{.member = n3, .is_up = false}};
        CHECK(advice() == Words{"votes 13"});
    }

    TEST_CASE_FIXTURE(Rack, "a witness says what it cannot know") {
        inputs.is_witness = true;
        CHECK(after(Fault::hang).ends_with("only a host knows what storage and corosync add"));
    }

    TEST_CASE_FIXTURE(Rack, "a repair comes first, and only for faults that leave the device on") {
        inputs.probes = {{n2, n1, "bmc-n1", false}};
        node().reported_on.clear();
        SUBCASE("the only level") { set_levels({"bmc-n1"}); }
        SUBCASE("before a power strip") {
            state.devices.push_back({.name = "strip", .agent = "fence_apc"});
            set_levels({"bmc-n1", "strip"});
        }
        const Advice first = forecast_of(state, inputs).advice.at(0);
        CHECK(first.change == "repair-device");
        CHECK(first.fault != Fault::power_and_bmc);
    }

    TEST_CASE_FIXTURE(Rack, "the level operator names its command") {
        set_levels({"operator"});
        CHECK(after(Fault::hang).starts_with("never: "));
        CHECK(after(Fault::hang).ends_with(", so its VMs wait for `inquest confirm-off`"));
    }

    TEST_CASE_FIXTURE(Rack, "a condemned node is down, and gets no advice") {
        node().condemnation = Condemnation{};
        CHECK(forecast_of(state, inputs).nodes[0].is_down);
        CHECK_FALSE(forecast_of(state, inputs).nodes[1].is_down);
        CHECK(advice().empty());
    }

    TEST_CASE_FIXTURE(Rack, "panic messages are advised only where another node sends them") {
        CHECK_FALSE(advises("panic"));
        inputs.nodes = {{.member = MemberId(2), .announces_panic = true}};
        CHECK(forecast_of(state, inputs).advice.back().what.ends_with("the firewall here"));
    }

    TEST_CASE_FIXTURE(Rack, "locks on NFS run beside the fencing") {
        inputs.vms[0].lock_wait = 20s;
        CHECK(after(Fault::power_off) == "21: the NFS server keeps its locks for one lease");
        CHECK(after(Fault::power_and_bmc).starts_with("40: "));
        inputs.vms[0].lock_wait = 90s;
        CHECK(advice() == Words{"nfs-lease 31"});
        inputs.vms[0].lock_wait = Duration::max();
        CHECK(after(Fault::hang) ==
              "never: NFS 3 keeps its locks on the disks of db until it boots");
        CHECK(advice() == Words{"nfs-4 31"});
    }

    TEST_CASE_FIXTURE(Rack, "each volume of a container adds its multi-mount protection") {
        inputs.vms[0].lock_wait = 20s;
        VmDefinition& definition = state.vms.list[0].settings.definition;
        definition = VmDefinition("proxmox-ve 101 512 1\nscsi0 none rbd vms/vm-101-disk-0\n");
        CHECK(after(Fault::power_off).starts_with("21: "));
        definition = VmDefinition(
            "proxmox-ve 101 512 1\nmp0 none pve san/vm-101-disk-1\n"
            "mp1 none pve nas/101/subvol-101-disk-2.subvol\nrootfs none rbd vms/vm-101-disk-0\n");
        CHECK(after(Fault::power_off).starts_with("111: "));
        CHECK(after(Fault::power_off).ends_with(" for ext4's multi-mount protection"));
    }

    TEST_CASE_FIXTURE(Rack, "RBD images stay open until a cut or their timeout") {
        inputs.vms[0].is_on_rbd = true;
        CHECK(after(Fault::power_off).starts_with("31: Ceph keeps its RBD images open"));
        CHECK(advises("ceph"));
        add_ceph("192.0.2.11,192.0.2.12");
        CHECK(after(Fault::power_off) == "2: its BMC reports it off and ceph cuts its storage");
        CHECK(after(Fault::power_and_bmc) ==
              "12: its BMC has no power, so ceph cuts its storage after 10s of silence");
    }

    TEST_CASE_FIXTURE(Rack, "a node with a monitor costs an election, and its OSDs a read lease") {
        add_ceph("[v2:192.0.2.1:3300],192.0.2.2");
        CHECK(after(Fault::power_off) == "7: Ceph's other monitors and OSDs must take over");
        CHECK(after(Fault::power_and_bmc).starts_with("18: Ceph waits until the read leases"));
    }

    TEST_CASE_FIXTURE(Rack, "a cut frees only the VMs that it covers") {
        add_ceph("192.0.2.11");
        set_levels({"ceph"});
        state.vms.list.push_back(state.vms.list[0]);
        state.vms.list[1].name = "mail";
        state.vms.list[1].settings.disks = {{2, digest_of("nfs:nas")}};
        CHECK(after(Fault::hang).starts_with("never: a cut by ceph does not free mail, and"));
    }

    TEST_CASE_FIXTURE(Rack, "lost storage has a forecast once a VM recovers from it") {
        CHECK(after(ServiceFault::storage_fails).empty());
        state.recovery = {.on_storage_loss = OnStorageLoss::recover, .storage_timeout = 20s};
        CHECK(after(ServiceFault::storage_fails).starts_with("25: its VMs are powered off"));
        CHECK(after(ServiceFault::storage_hangs).starts_with("29: it is fenced after 20s"));
        inputs.vms.front().is_on_san = true;
        CHECK(after(ServiceFault::storage_hangs).starts_with("49: it is fenced after 40s"));
        add_vm("mail", {.on_storage_loss = OnStorageLoss::report});
        CHECK(after(ServiceFault::storage_fails) ==
              "45: its VMs are powered off after 20s of errors, except mail (`--on-storage-loss "
              "report`); multipath first tries each path, and adds its `no_path_retry`");
        set_levels({"self"});
        CHECK(after(ServiceFault::storage_hangs).starts_with("84: it is fenced after 40s"));
    }

    TEST_CASE_FIXTURE(Rack, "OSDs that are cut off with a node delay its fence for lost storage") {
        state.recovery = {.on_storage_loss = OnStorageLoss::recover, .storage_timeout = 20s};
        inputs.vms.front().is_on_rbd = true;
        CHECK(after(ServiceFault::storage_hangs)
                  .starts_with("107: it is fenced after 1m12s (sooner"));
    }

    TEST_CASE_FIXTURE(Rack, "a lost uplink and a hung guest have one once a VM has the action") {
        CHECK(after(ServiceFault::uplink_lost).empty());
        CHECK(after(ServiceFault::guest_hangs).empty());
        add_vm("mail", {.on_network_loss = OnNetworkLoss::migrate, .health = "agent"});
        add_vm("web", {.health = "tcp:80", .health_timeout = 2min});
        CHECK(after(ServiceFault::uplink_lost).starts_with("7: its VMs then migrate live"));
        CHECK(
            after(ServiceFault::uplink_lost).ends_with("db and web (`--on-network-loss report`)"));
        CHECK(after(ServiceFault::guest_hangs).starts_with("128: web restarts after 2m of failed"));
        inputs.vms.push_back({.vm = state.vms.list[1].uuid, .has_room = false});
        CHECK(after(ServiceFault::uplink_lost) == "never: no other node can take mail");
        state.armed = Armed::no;
        CHECK(after(ServiceFault::guest_hangs) == "never: the cluster is not armed");
    }

    TEST_CASE_FIXTURE(Rack, "a VM that cannot migrate leaves a lost uplink only by a restart") {
        inputs.vms = {{.vm = state.vms.list[0].uuid, .restart_reason = "no TLS"}};
        state.recovery = RecoveryPolicy{.on_network_loss = OnNetworkLoss::migrate};
        CHECK(after(ServiceFault::uplink_lost) ==
              "never: db cannot migrate live (no TLS), and lacks `--on-network-loss recover`");
        state.recovery->on_network_loss = OnNetworkLoss::recover;
        CHECK(after(ServiceFault::uplink_lost)
                  .starts_with("58: db cannot migrate live (no TLS), so it restarts"));
        inputs.vms[0].has_other_card = true;
        CHECK(after(ServiceFault::uplink_lost).starts_with("never"));
    }

    TEST_CASE_FIXTURE(Rack, "no recovery is promised for a loss that nothing notices") {
        state.recovery = RecoveryPolicy{.on_storage_loss = OnStorageLoss::recover,
                                        .on_network_loss = OnNetworkLoss::migrate};
        inputs.vms = {{.vm = state.vms.list[0].uuid, .unwatched_uplink = "vxlan5"}};
        CHECK(after(ServiceFault::uplink_lost) == "never: the uplink of db is not watched");
        CHECK_FALSE(after(ServiceFault::storage_fails).starts_with("never"));
        inputs.vms = {{.vm = state.vms.list[0].uuid, .unwatched_disk = "vda"}};
        CHECK_FALSE(after(ServiceFault::uplink_lost).starts_with("never"));
        CHECK(after(ServiceFault::storage_fails) == "never: the storage of db is not watched");
        CHECK(after(ServiceFault::storage_hangs) == "never: the storage of db is not watched");
    }

    TEST_CASE_FIXTURE(Rack, "the order of starts lengthens a failover") {
        const VmUuid app = add_vm("app", {.after = {state.vms.list[0].uuid}, .after_delay = 20s});
        add_vm("web", {.after = {app}, .after_delay = 10s, .after_timeout = 1min});
        CHECK(after(Fault::power_off) ==
              "33: its BMC reports it off; then web waits until app has run for 10s");
        state.vms.list[1].owner->member = n2;
        CHECK(after(Fault::power_off) == "2: its BMC reports it off");
        state.vms.list[1].target_role = TargetRole::stopped;
        CHECK(after(Fault::power_off) == "2: its BMC reports it off");
    }

    TEST_CASE_FIXTURE(Rack, "a VM without an order waits for the delays of its node") {
        add_vm("web", {});
        state.vms.list[0].startup = {.order = 1, .up_seconds = 20};
        CHECK(after(Fault::power_off).ends_with("; then web waits until db has run for 20s"));
        state.vms.list[1].owner->member = n2;
        CHECK(after(Fault::power_off) == "2: its BMC reports it off");
    }

    TEST_CASE_FIXTURE(Rack, "many VMs start in rounds") {
        const auto length = [&] {
            return forecast_of(state, inputs).nodes.front().after(Fault::hang).length.value();
        };
        const Duration alone = length();
        while (state.vms.list.size() < 8) add_vm("web", {});
        CHECK(length() == alone);
        while (state.vms.list.size() < 20) add_vm("web", {});
        CHECK(length() == alone + 1s);
        CHECK(after(Fault::hang).find("; then its VMs start in 3 rounds") != std::string::npos);
        state.members[1].role = Role::witness;
        CHECK(length() == alone + 2s);
        inputs.corosync_wait = {8s, 8s};
        CHECK_MESSAGE(length() == alone + 2s, "Proxmox VE has the same rounds");
        ++state.vms.list[0].settings.priority;
        CHECK(length() == alone + 2500ms);
        inputs.starts_at_once = 1;
        CHECK(after(Fault::hang).find("its VMs start in 20 rounds") != std::string::npos);
    }

    TEST_CASE_FIXTURE(Rack, "a crash has a forecast if a VM may be restarted") {
        CHECK(after(ServiceFault::vm_crashes) == "1: after a first crash it restarts at once");
        inputs.vms[0].is_on_rbd = true;
        CHECK(after(ServiceFault::vm_crashes).starts_with("3: "));
        state.vms.list[0].settings.restarts.most = 0;
        CHECK(after(ServiceFault::vm_crashes).empty());
    }

    TEST_CASE_FIXTURE(Rack, "the condemnation has a time even if no node has room") {
        const auto condemned = [&] {
            return forecast_of(state, inputs).nodes.front().after(Fault::hang).condemned_after;
        };
        inputs.vms[0].has_room = false;
        CHECK(condemned() == Duration(10s));
        state.paths[0].kind = PathKind::rdma;
        CHECK(condemned() == Duration(5s));
        inputs.nodes = {{.member = n2, .is_up = false}};
        CHECK_FALSE(condemned().has_value());
    }

    TEST_CASE_FIXTURE(Rack, "a witness and an invited node have no forecast") {
        state.members[1].role = Role::witness;
        state.members[2].join_state = AgreedMember::JoinState::invited;
        CHECK(forecast_of(state, inputs).nodes.size() == 1);
        CHECK(forecast_of({}, {}).nodes.empty());
    }
}

}  // namespace inquest::forecast::forecast_test

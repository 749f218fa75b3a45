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
                 .reported_on = {bmc}});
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
        CHECK(advice() == Words{"power-strip 13"});
        inputs.nodes = {{.member = MemberId(2), .announces_panic = true}};
        CHECK(advice() == Words{"power-strip 13", "panic 4"});
        inputs.nodes = {{.member = n1, .announces_panic = true}};
        CHECK(after(Fault::panic) == "4: its BMC switches it off after its panic message");
        CHECK_FALSE(advises("panic"));
    }

    TEST_CASE_FIXTURE(Rack, "an off ends the wait only after an on") {
        node().reported_on.clear();
        CHECK(after(Fault::power_off).starts_with("11: "));
    }

    TEST_CASE_FIXTURE(Rack, "an untrusted watchdog-mux never follows a dead BMC") {
        node().self_fencing->watchdog = {WatchdogKind::shared, Trusted::no, 141s};
        set_levels({"bmc-n1"});
        CHECK(after(Fault::power_and_bmc) ==
              "never: its BMC has no power, and its watchdog is not trusted");
        CHECK(advice() == Words{"power-strip 13", "board-watchdog 48", "trust-watchdog 172"});
    }

    TEST_CASE_FIXTURE(Rack, "a VM that keeps running rules the watchdog out") {
        set_levels({"bmc-n1"});
        CHECK(advises("self-level"));
        state.vms.list[0].settings.on_isolation = OnIsolation::keep_running;
        CHECK(after(Fault::power_and_bmc) ==
              "never: its BMC has no power, and no fencing level relies on its watchdog alone");
        CHECK(advice() == Words{"power-strip 13"});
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
        CHECK(after(Fault::power_off).starts_with("2: "));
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

}  // namespace inquest::forecast::forecast_test

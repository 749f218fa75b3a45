// The forecast against the simulator, which runs the whole cluster: one fault, one stopwatch.
#include "heartbeat/forecast/forecast.hpp"
#include "tests/sim/story/scenario_reader.hpp"
#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace inquest::forecast::simulated_test {
namespace {

using namespace std::chrono_literals;

constexpr Duration fault_time = 8s;
constexpr Duration counts_as_never = 150s;
/// An election, if the victim was the coordinator, and the simulated guard's pace.
constexpr double tolerance_seconds = 1.5;

struct Cluster {
    std::string levels;      ///< as after `fence` in a timeline
    std::size_t victim = 0;  ///< n1's VM lies on the storage that `san` cuts, n2's on another
    std::string header = "topology 3 lan-a:udp:sw-a lan-b:udp:sw-b\nvms 3\n";
    bool announces_panic = true;
    bool really_hangs = false;
    std::string events{};  ///< before the fault
};

/// By the state of n3, which survives.
Outage predict(const sim::World& world, const Cluster& cluster, Fault fault) {
    const ClusterState& state = world.host(2).scribe().agreement().state();
    const MemberId victim = state.members[cluster.victim].id;
    Inputs inputs{.nodes = {{.member = victim, .announces_panic = cluster.announces_panic}}};
    for (const FenceDevice& device : state.devices)
        inputs.probes.push_back(
            {state.members[2].id, victim, device.name, true, world.fences().takes(cluster.victim)});
    return forecast_of(state, inputs).nodes[cluster.victim].after(fault);
}

/// Runs the world, whose fault is due next, until the victim's VMs all run elsewhere.
std::optional<Duration> measure(sim::World& world, std::size_t victim) {
    std::vector<VmUuid> vms;
    for (std::size_t number = 1; number <= world.vms(); ++number) {
        if (world.executing(sim::vm_uuid(number)) == sim::Nodes{victim})
            vms.push_back(sim::vm_uuid(number));
    }
    REQUIRE_FALSE(vms.empty());
    const auto runs_elsewhere = [&](const VmUuid& vm) {
        return std::ranges::any_of(world.executing(vm), [&](auto node) { return node != victim; });
    };
    for (Duration length{}; length <= counts_as_never; length += 100ms) {
        world.run(sim::dawn + fault_time + length);
        if (std::ranges::all_of(vms, runs_elsewhere)) return length;
    }
    return std::nullopt;
}

/// A host without cables stands in for a dead one whose devices say "on". One that hangs would boot
/// again after its reset, and so free its VMs; the forecast does not count on that.
std::string fault_lines(const Cluster& cluster, Fault fault) {
    const std::string node = fmt::format("n{}", cluster.victim + 1);
    if (cluster.really_hangs) return fmt::format("8s hang {}\n", node);
    const bool has_bmc = cluster.levels.find("bmc") != std::string::npos;
    std::string first;
    if (fault == Fault::power_off && has_bmc) first = fmt::format("8s power-off {}\n", node);
    if (fault == Fault::panic && cluster.announces_panic)
        first = fmt::format("8s panic-message {}\n", node);
    if (fault == Fault::power_and_bmc && has_bmc)
        first = fmt::format("8s fence-fails {0} bmc-{0}\n", node);
    return first + fmt::format("8.01s unplug {} all\n", node);
}

void check_forecast(const Cluster& cluster, Fault fault, void (*adjust)(ClusterConfig&)) {
    const std::string timeline = cluster.header + "timing condemn_after 10s\n" +
                                 (cluster.levels.empty() ? "" : "fence " + cluster.levels + "\n") +
                                 cluster.events + fault_lines(cluster, fault);
    INFO(timeline);
    auto scenario = sim::read_bare_timeline(timeline, "timeline");
    REQUIRE(scenario);
    for (FenceDevice& device : scenario->cluster.devices) {
        if (device.agent == "fence_ipmilan" && timeline.find("bmc-identity") == std::string::npos)
            device.agent = "fence_redfish";
        if (device.agent == "fence_ipmilan") device.options.push_back({"power_wait", "0"});
        if (device.agent == "fence_pdu") device.agent = "fence_apc";
    }
    if (adjust != nullptr) adjust(scenario->cluster);
    sim::World world({.cluster = scenario->cluster,
                      .guests = scenario->furniture.vms,
                      .authentication = sim::Authentication::sampled,
                      .level = scenario->level},
                     {});
    world.plan(scenario->events);
    world.power_on_all();
    world.run(sim::dawn + fault_time - 100ms);
    const Outage predicted = predict(world, cluster, fault);
    const std::optional<Duration> measured = measure(world, cluster.victim);

    const auto seconds = [](std::optional<Duration> length) {
        return length ? std::chrono::duration<double>(*length).count() : -1;
    };
    INFO(word(fault), ": predicted ", seconds(predicted.length), ", measured ", seconds(measured),
         ": ", predicted.why);
    CHECK(predicted.length.has_value() == measured.has_value());
    CHECK(std::abs(seconds(predicted.length) - seconds(measured)) <= tolerance_seconds);
}

void check_forecast(const Cluster& cluster, void (*adjust)(ClusterConfig&) = nullptr) {
    for (const Fault fault : all_faults) check_forecast(cluster, fault, adjust);
}

const std::string wizards_with_ceph = "bmc+san bmc san self";

}  // namespace

TEST_SUITE("the forecast agrees with the simulator") {
    TEST_CASE("on the wizard's levels") {
        check_forecast({"bmc self"});
        check_forecast({"bmc self", 1});
        check_forecast({"bmc"});
        check_forecast({""});
        check_forecast({"san self"});
        check_forecast({wizards_with_ceph});
        check_forecast({"bmc+san bmc"});
    }

    TEST_CASE("with BMCs that show their identity") {
        const std::string identities = "0s bmc-identity n1 n2 n3\n";
        check_forecast({.levels = "bmc self", .events = identities});
        check_forecast({.levels = wizards_with_ceph, .victim = 1, .events = identities});
    }

    TEST_CASE("where the storage cut covers none or only some of the VMs") {
        check_forecast({wizards_with_ceph, 1});
        check_forecast({"san", 1});
        check_forecast({wizards_with_ceph, 0, "topology 4 lan-a:udp:sw-a lan-b:udp:sw-b\nvms 8\n"});
    }

    TEST_CASE("with a power strip") {
        check_forecast({"bmc pdu self"});
        check_forecast({"pdu"});
    }

    TEST_CASE("where a level needs both a device and the watchdog") {
        check_forecast({"bmc+self"});
    }

    TEST_CASE("without panic messages") {
        check_forecast({.levels = "bmc self", .announces_panic = false}, Fault::panic, nullptr);
    }

    TEST_CASE("for a host that hangs, with and without an RDMA path") {
        check_forecast({.levels = "bmc self", .really_hangs = true}, Fault::hang, nullptr);
        check_forecast({.levels = "bmc self",
                        .header = "topology 3 lan:udp:sw ib:rdma:fabric\nvms 3\n",
                        .really_hangs = true},
                       Fault::hang, nullptr);
    }

    TEST_CASE("with delays") {
        check_forecast({"bmc pdu"}, [](ClusterConfig& cluster) {
            cluster.members[0].fence.delay = 7s;
            cluster.members[0].fence.panic_delay = 20s;
        });
    }

    TEST_CASE("with a short lease and a disk path") {
        check_forecast({"bmc self", 0, "topology 3 lan:udp:sw disk:disk:san\nvms 3\n"},
                       [](ClusterConfig& cluster) { cluster.timing.lease = 12s; });
    }

    TEST_CASE("with the wizard's lease for one switch") {
        check_forecast({wizards_with_ceph, 0, "topology 3 lan-a:udp:sw lan-b:udp:sw\nvms 3\n"},
                       [](ClusterConfig& cluster) { cluster.timing.lease = 4min; });
    }

    TEST_CASE("where the node has the deciding vote") {
        check_forecast(
            {"bmc self", 0, "topology 3 lan-a:udp:sw-a lan-b:udp:sw-b\nvms 3\nvoters n1 n2\n"},
            Fault::power_off, nullptr);
    }
}

}  // namespace inquest::forecast::simulated_test

// corosync, Ceph and the storages of the simulated world follow power, wires and their own faults.
#include "tests/sim/judges/run.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"
#include "tests/unit/sim/timelines.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::sim::platform_test {
namespace {

using namespace std::chrono_literals;

class Stage {
 public:
    Stage(int nodes, const std::string& story)
        : scenario_(read("topology " + std::to_string(nodes) + " lan:udp:sw-a ib:rdma:sw-b\n" +
                         "timing beat_interval 500ms path_limit 2s condemn_after 5s\n" + story)
                        .value()),
          world_(setup_of(scenario_, Authentication::sampled), {}) {
        world_.plan(scenario_.events);
        world_.power_on_all();
    }

    const World& at(Duration when) {
        world_.run(dawn + when);
        return world_;
    }
    const Hypervisor& n1(Duration when) { return at(when).host(0).guard()->hypervisor(); }
    bool runs(std::size_t vm, Duration when) { return !at(when).executing(vm_uuid(vm)).empty(); }

 private:
    Scenario scenario_;
    World world_;
};

TEST_SUITE("sim.platform") {
    TEST_CASE("corosync holds writes until it has dropped a node, and needs three votes of four") {
        Stage stage(4, "0s proxmox all\n1s power-off n4\n11s unplug n3 lan\n21s plug n3 lan");
        const auto view = [&](Duration when) { return stage.at(when).corosync()->view(0); };
        CHECK(view(8s).online.size() == 4);
        CHECK_FALSE(view(8s).can_write);
        CHECK(view(10s).online.size() == 3);
        CHECK(view(10s).can_write);
        CHECK_FALSE(stage.at(10s).corosync()->can_spare(2));
        CHECK_FALSE(view(20s).is_quorate);
        CHECK(view(24s).can_write);
    }

    TEST_CASE("Ceph waits for a node that vanishes, and stops without a second one") {
        for (const int nodes : {3, 4}) {
            CAPTURE(nodes);
            Stage stage(nodes, "ceph lan\n1s power-off n" + std::to_string(nodes) +
                                   "\n26s ceph-stop n2 2s");
            CHECK(stage.at(500ms).ceph()->can_spare(1));
            CHECK_FALSE(stage.at(23s).ceph()->serves(0));
            CHECK(stage.at(25s).ceph()->serves(0));
            CHECK_FALSE(stage.at(25s).ceph()->can_spare(1));
            CHECK_FALSE(stage.at(27s).ceph()->serves(0));
            CHECK(stage.at(27s).ceph()->reaches_monitors(0) == (nodes == 4));
            CHECK(stage.at(34s).ceph()->serves(0));
        }
    }

    TEST_CASE("a small MTU costs a node its Ceph, and not its corosync") {
        Stage stage(3, "ceph lan\n0s proxmox all\n1s port-fault n1 lan small-mtu");
        const World& world = stage.at(25s);
        CHECK_FALSE(world.ceph()->serves(0));
        CHECK(world.ceph()->serves(1));
        CHECK(world.corosync()->has(0));
    }

    TEST_CASE("the watch of a dead QEMU vetoes the start, unless its node is on the blocklist") {
        const std::string story = "\nceph lan\nvms 1\n8s ceph-stop n1 1h\n10s power-off n1";
        Stage waits(3, "fence bmc" + story);
        CHECK(waits.runs(1, 9s));
        CHECK_FALSE(waits.runs(1, 39s));
        CHECK(waits.runs(1, 45s));
        CHECK(Stage(3, "fence bmc+ceph" + story).runs(1, 25s));
    }

    TEST_CASE("one storage may hold writes and answer reads while the other works") {
        Stage stage(3, "vms 1\n1s storage-holds-writes n1 san 1h\n3s storage-holds-writes n1 0s");
        CHECK_FALSE(stage.n1(2s).has_disks({"/san/vm1"}, dawn + 2s));
        CHECK(stage.n1(2s).has_disks({"/nas/vm2"}, dawn + 2s));
        CHECK(stage.n1(2s).read("/san/vm1", dawn + 2s).has_value());
        CHECK(stage.n1(4s).has_disks({"/san/vm1"}, dawn + 4s));
    }

    TEST_CASE("a start waits for a storage that hangs") {
        Stage stage(3, "vms 2\n0s storage-stall all san 12s");
        CHECK_FALSE(stage.runs(1, 11s));
        CHECK(stage.runs(2, 11s));
        CHECK(stage.runs(1, 20s));
    }

    TEST_CASE("the line `ceph` takes one path that exists") {
        CHECK(read(three_nodes + "ceph lan-b").value().ceph == PathId(1));
        CHECK(wrong("ceph lan-c").find("takes one IP path") != std::string::npos);
    }
}

}  // namespace
}  // namespace inquest::sim::platform_test

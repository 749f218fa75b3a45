// The lease that the wizard proposes.
#include "heartbeat/cli/setup/steps/lease_choice.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/fence_text.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::cli::setup::lease_choice_test {
namespace {

/// A new cluster on one switch, with a VM on Ceph. The tests change the levels of n2.
struct OneSwitch : ClusterState {
    OneSwitch() {
        level = 4;
        timing = Timing::founding();
        paths = {{"lan-a", PathKind::udp, "sw-a"}, {"lan-b", PathKind::udp, "sw-a"}};
        devices = {{.name = "bmc", .agent = "fence_ipmilan"},
                   {.name = "ceph",
                    .agent = "fence_ceph",
                    .proves = FenceProof::storage,
                    .covers = {"rbd:vms"}},
                   {.name = "strip", .agent = "fence_apc"}};
        members = {{.id = MemberId(1), .name = "n1"},
                   {.id = MemberId(2), .name = "n2"},
                   {.id = MemberId(3), .name = "w", .role = Role::witness}};
        members[0].fence.levels = {parse_level("strip").value()};
        set_levels({"bmc+ceph", "bmc", "ceph", "self"});
        vms.list.push_back({.name = "db", .settings = {.disks = {{1, digest_of("rbd:vms")}}}});
    }

    void set_levels(const std::vector<std::string>& words) {
        members[1].fence.levels.clear();
        for (const std::string& one : words)
            members[1].fence.levels.push_back(parse_level(one).value());
    }

    LeaseChoice choice() const { return lease_for(*this, 30s); }
};

}  // namespace

TEST_CASE_FIXTURE(OneSwitch, "setup: the lease is long only where all paths share a switch") {
    CHECK(choice().lease > 3min + 30s);
    paths.push_back({"ib-a", PathKind::rdma, "sw-b", 7740, Switched::off});
    CHECK(choice().lease == switch_reboot_lease);
    SUBCASE("InfiniBand has its own") { paths.back().admin = Switched::on; }
    SUBCASE("a bond spans two") { paths = {{"lan-a", PathKind::udp, "bond-a"}}; }
    SUBCASE("a mesh has none") { paths = {{"mesh-a", PathKind::udp, "fabric-a"}}; }
    CHECK(choice().lease == 30s);
    CHECK(choice().obstacle.empty());
}

TEST_CASE_FIXTURE(OneSwitch, "setup: a long lease needs a level without BMC and watchdog") {
    SUBCASE("no level") { set_levels({}); }
    SUBCASE("Ceph only with the BMC") { set_levels({"bmc+ceph", "bmc", "self"}); }
    SUBCASE("Ceph only with the watchdog") { set_levels({"ceph+self", "operator"}); }
    SUBCASE("an unknown agent for one node") {
        devices[0].agent = "fence_own";
        set_levels({"bmc"});
    }
    SUBCASE("the cut misses an address") {
        devices[1].plugs = {{MemberId(2), "192.0.2.9"}};
        members[1].addresses = {{PathId(0), "192.0.2.2"}};
    }
    CHECK(choice().lease == 30s);
    CHECK(choice().obstacle == "neither Ceph nor a power strip fences n2 by itself");
}

TEST_CASE_FIXTURE(OneSwitch, "setup: a long lease needs a device that frees every VM") {
    CHECK(choice().relies_on_cut);
    vms.list[0].settings.disks.push_back({2, digest_of("nfs:nas")});
    CHECK(choice().lease == 30s);
    CHECK(choice().obstacle == "no storage cut frees db");
    set_levels({"bmc", "strip"});
    CHECK(choice().lease == switch_reboot_lease);
    CHECK_FALSE(choice().relies_on_cut);
}

TEST_CASE_FIXTURE(OneSwitch, "setup: a cluster that exists keeps its lease") {
    CHECK(may_choose_lease(*this));
    timing = slow_timing;
    CHECK(may_choose_lease(*this));
    SUBCASE("armed") { armed = Armed::yes; }
    SUBCASE("disarmed") { armed_index = 9; }
    SUBCASE("disarmed by release 0.3") { members[0].self_fencing.emplace(); }
    SUBCASE("its own timing") { timing.lease = 20s; }

    CHECK_FALSE(may_choose_lease(*this));
}

TEST_CASE_FIXTURE(OneSwitch, "setup: the short lease needs two switches that reach all hosts") {
    members[0].addresses = members[1].addresses = {{PathId(0), "a"}, {PathId(1), "b"}};
    CHECK_FALSE(has_independent_paths(*this));
    paths = {{"lan-a", PathKind::udp, "bond-a"}, {"ib-a", PathKind::rdma, "sw-c"}};
    CHECK(has_independent_paths(*this));
    SUBCASE("a path that is off") { paths[1].admin = Switched::off; }
    SUBCASE("the bond's own leg") { paths[1].kind = PathKind::l2; }
    SUBCASE("a disk") { paths[1].kind = PathKind::disk; }
    SUBCASE("a host with one path") { members[1].addresses.pop_back(); }
    CHECK_FALSE(has_independent_paths(*this));
}

TEST_CASE("setup: the short lease leaves no room for a slow reset") {
    config::WatchdogConfig watchdog;
    CHECK(bears_short_lease(watchdog));
    watchdog.reset_time = 1500ms;
    CHECK_FALSE(bears_short_lease(watchdog));
}

}  // namespace inquest::cli::setup::lease_choice_test

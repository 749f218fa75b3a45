// What a host that shuts down announces, and which VMs go down for it.
#include "heartbeat/placement/going_down.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/guests/service_watch.hpp"
#include "heartbeat/guests/shutdown_report.hpp"
#include "tests/unit/placement/service.hpp"

namespace inquest::test::going_down_test {

using placement::QuorumOutlook;

/// n2 powers off. The first VM runs on n1 and has its disk on Ceph; the second runs on n2.
struct Leaving : Service {
    Leaving() {
        add(1, 1);
        add(2, 2);
        state.member(id(2))->votes = Vote::yes;
        state.vms.vm(uuid(1))->settings.disks = {{1, digest_of("rbd:vms")}};
        host(2).is_leaving = true;
    }
    void announce(QuorumOutlook outlook) {
        for (placement::Host& one : hosts) one.quorum = outlook;
        host(2).findings = std::make_shared<const placement::Findings>(
            guests::shutdown_findings(state, id(2), hosts, status));
    }
    bool goes_down(int number) const { return vms_going_down(state, hosts).contains(uuid(number)); }

    ClusterState& state = told.state;
    wire::GuardStatus status{.shuts_down = true, .powers_off = true};
};

TEST_CASE("going down: the end of the quorum takes all VMs along, and none moves") {
    Leaving cluster;
    cluster.announce(QuorumOutlook::doubtful);
    CHECK(is_undecided(cluster.state, cluster.hosts, id(2)));
    CHECK_FALSE(cluster.goes_down(1));
    CHECK(plan_evacuation(cluster.state, cluster.hosts, id(2)).size() == 1);
    cluster.announce(QuorumOutlook::ends);
    CHECK(cluster.goes_down(1));
    CHECK(plan_evacuation(cluster.state, cluster.hosts, id(2)).empty());
    guests::ServiceWatch watch;
    const auto events = [&] { return watch.update_from(cluster.state, cluster.hosts, {}, 0); };
    CHECK(events().at(0).text.starts_with("the shutdown of n2 ends the cluster's quorum"));
    CHECK(events().empty());
    SUBCASE("this node hears another voter") { cluster.host(2).quorum = QuorumOutlook::kept; }
    SUBCASE("the cluster is disarmed") { cluster.state.armed = Armed::no; }
    SUBCASE("the host has long gone") { cluster.host(2).age = 2min; }
    SUBCASE("the shutdown is cancelled") {
        cluster.status = {};
        cluster.announce(QuorumOutlook::ends);
    }
    CHECK_FALSE(cluster.goes_down(1));
    CHECK(events().at(0).is_over);
}

TEST_CASE("going down: a host that keeps its lease keeps its VMs, and takes those that move") {
    Leaving cluster;
    cluster.announce(QuorumOutlook::ends);
    cluster.host(3).quorum = QuorumOutlook::kept;
    CHECK(cluster.goes_down(1));
    CHECK_FALSE(cluster.goes_down(2));
    cluster.host(1).quorum = QuorumOutlook::kept;
    CHECK_FALSE(cluster.goes_down(1));
}

TEST_CASE("going down: a reboot that waits keeps its vote, and says for whom") {
    Leaving cluster;
    cluster.status.powers_off = false;
    cluster.host(3).is_leaving = true;
    cluster.announce(QuorumOutlook::doubtful);
    wire::DesiredState desired{.member = id(2)};
    guests::add_shutdowns(cluster.state, cluster.hosts, desired);
    CHECK(desired.vote_needed);
    guests::ServiceWatch watch;
    CHECK(watch.update_from(cluster.state, cluster.hosts, {}, 0).at(0).text ==
          "the reboot of n2 waits until n3 is back");
}

TEST_CASE("going down: the other hosts stay for unguarded guests that a guard has delayed") {
    Leaving cluster;
    const auto stays = [&](int member) {
        cluster.announce(QuorumOutlook::ends);
        wire::DesiredState desired{.member = id(member)};
        guests::add_shutdowns(cluster.state, cluster.hosts, desired);
        return desired.vote_needed;
    };
    CHECK_FALSE(stays(1));
    cluster.status.owes_unguarded_stops = true;
    CHECK(stays(1));
    CHECK_FALSE(stays(2));
    cluster.host(2).age = 10s;
    CHECK_FALSE(stays(1));
}

TEST_CASE("going down: the end of a pool takes only its own VMs along") {
    Leaving cluster;
    wire::Quorum& pool = cluster.status.quorums.emplace_back(
        wire::Quorum{.name = "Ceph's pool vms", .needed = 2, .storages = {"rbd:vms"}});
    for (const char* name : {"n2", "n1"}) pool.voters.push_back({{name}});
    cluster.announce(QuorumOutlook::kept);
    CHECK(cluster.goes_down(1));
    CHECK_FALSE(cluster.goes_down(2));
    bool still_goes_down = false;
    SUBCASE("a host returns") { pool.voters.push_back({{"n3"}}); }
    SUBCASE("the pool has stopped already") { pool.voters.pop_back(); }
    SUBCASE("it is another pool") { pool.storages = {"rbd:scratch"}; }
    SUBCASE("the host reboots") { cluster.status.powers_off = false; }
    SUBCASE("the cluster is disarmed") { cluster.state.armed = Armed::no; }
    SUBCASE("a count fails") {
        pool = {.name = "Ceph", .error = "no answer"};
        still_goes_down = true;
    }
    cluster.announce(QuorumOutlook::kept);
    CHECK(cluster.goes_down(1) == still_goes_down);
}

TEST_CASE("going down: a reboot ends no lease while another host may bring a guest's disks back") {
    Leaving cluster;
    cluster.status.powers_off = false;
    cluster.status.unreadable = {{.vm = uuid(1)}};
    cluster.host(1).ready_for = 1h;
    cluster.host(3).age = 5min;
    cluster.announce(QuorumOutlook::ends);
    CHECK(is_undecided(cluster.state, cluster.hosts, id(2)));
    CHECK_FALSE(cluster.goes_down(1));
    SUBCASE("the disks answer") { cluster.status.unreadable.clear(); }
    SUBCASE("the other host stays away") { cluster.host(3).age = 10min; }
    SUBCASE("it is a power-off") { cluster.status.powers_off = true; }
    cluster.announce(QuorumOutlook::ends);
    CHECK(cluster.goes_down(1));
}

TEST_CASE("going down: a power-off stays for the hung guest of a host that stays") {
    Leaving cluster;
    cluster.status.unreadable = {{.vm = uuid(1)}};
    cluster.host(1).ready_for = 1h;
    cluster.host(3).age = 5min;
    const auto stays = [&] {
        cluster.announce(QuorumOutlook::ends);
        wire::DesiredState desired{.member = id(2)};
        guests::add_shutdowns(cluster.state, cluster.hosts, desired);
        return desired.awaits_disks;
    };
    CHECK(stays());
    SUBCASE("the disks answer") { cluster.status.unreadable.clear(); }
    SUBCASE("the other host stays away") { cluster.host(3).age = 10min; }
    SUBCASE("a UPS shuts all hosts down") { cluster.host(1).is_leaving = true; }
    CHECK_FALSE(stays());
}

TEST_CASE("going down: a host whose count fails waits for the next one") {
    Leaving cluster;
    cluster.status.powers_off = true;
    cluster.status.quorums = {{.name = "Ceph", .error = "no answer"}};
    const MemberId self = cluster.state.members.front().id;
    CHECK(guests::shutdown_findings(cluster.state, self, {}, cluster.status).at(0).number == 1);
    cluster.status.quorums.front().error.clear();
    CHECK(guests::shutdown_findings(cluster.state, self, {}, cluster.status).at(0).number == 0);
}

TEST_CASE("going down: a host that Ceph counts long after its daemon has gone keeps the pool") {
    Leaving cluster;
    wire::Quorum& pool = cluster.status.quorums.emplace_back(
        wire::Quorum{.name = "Ceph's pool vms", .needed = 2, .storages = {"rbd:vms"}});
    for (const char* name : {"n1", "n2", "n3"}) pool.voters.push_back({{name}});
    SUBCASE("it is condemned") { cluster.state.member(id(3))->condemnation = Condemnation{}; }
    SUBCASE("it has rebooted") { cluster.host(3).is_leaving = true; }
    cluster.host(3).age = 20s;
    cluster.announce(QuorumOutlook::kept);
    CHECK(cluster.goes_down(1));
    cluster.host(3).age = 1h;
    cluster.announce(QuorumOutlook::kept);
    CHECK_FALSE(cluster.goes_down(1));
}

TEST_CASE("going down: a witness that is back leaves no silent host behind") {
    Leaving cluster;
    cluster.announce(QuorumOutlook::kept);
    const auto remains = [&](Role role, bool is_leaving) {
        cluster.state.member(id(2))->role = role;
        cluster.host(2).is_leaving = is_leaving;
        forget_returned_witnesses(cluster.state, cluster.hosts);
        return cluster.hosts.size() == 3;
    };
    CHECK(remains(cluster.state.member(id(1))->role, false));
    CHECK(remains(Role::witness, true));
    CHECK_FALSE(remains(Role::witness, false));
}

TEST_CASE("coming back: only the node that lacks something gives it as a VM's obstacle") {
    Service cluster;
    cluster.add(1, 0);
    cluster.report(1, Service::Fact::no_answer, 1, "ceph has cut it off");
    const auto obstacle_at = [&](int member) {
        guests::DefinitionDigests digests;
        return guests::desired_state_of(cluster.told.state, {id(member)}, digests, cluster.hosts)
            .vms.at(0)
            .start_obstacle;
    };
    CHECK(obstacle_at(1) == "ceph has cut it off");
    CHECK(obstacle_at(2).empty());
}

}  // namespace inquest::test::going_down_test

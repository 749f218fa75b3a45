// The members that corosync or Ceph cannot spare.
#include "heartbeat/guests/needed_members.hpp"

#include "tests/unit/placement/service.hpp"

namespace inquest::test::needed_members_test {

TEST_CASE("a quorum of two in three needs a member once another is gone") {
    Service cluster;
    ClusterState& state = cluster.told.state;
    state.member(id(2))->addresses = {{PathId(0), "198.51.100.2"}};
    wire::Quorum quorum{"Ceph", 2};
    for (const char* name : {"n1", "198.51.100.2", "N3.example.org"})
        quorum.voters.push_back({{name}});
    const auto needs = [&](std::uint32_t member) {
        return std::ranges::count(guests::needed_members(state, cluster.hosts, {quorum}), member,
                                  &placement::Finding::number) == 1;
    };
    CHECK_FALSE(needs(3));
    SUBCASE("it is down, and so not needed itself") {
        quorum.voters.erase(quorum.voters.begin() + 1);
    }
    SUBCASE("it is in maintenance mode") { state.member(id(2))->maintenance = Maintenance::on; }
    SUBCASE("it shuts down") { cluster.host(2).resources.evacuates = true; }
    SUBCASE("it has fallen silent") { cluster.host(2).age = 6s; }
    SUBCASE("it is condemned") { state.member(id(2))->condemnation = Condemnation{}; }
    CHECK(needs(3));
    CHECK_FALSE(needs(2));
    quorum.voters.push_back({{"outsider"}});
    CHECK_FALSE(needs(3));
    CHECK_FALSE(needs(0));
    quorum.error = "it is silent";
    CHECK(needs(0));
}

TEST_CASE("needed members: a quorum that is lost already spares no host") {
    Service cluster;
    wire::Quorum stuck{.name = "Ceph", .needed = 2};
    SUBCASE("it has no voters") {}
    SUBCASE("its last voter is no member") { stuck.voters.push_back({{"outsider"}}); }
    CHECK(guests::needed_members(cluster.told.state, cluster.hosts, {stuck}).size() ==
          cluster.told.state.members.size());
}

TEST_CASE("a quorum may need a member under another name") {
    Service cluster;
    ClusterState& state = cluster.told.state;
    wire::Quorum quorum{"Ceph", 2};
    for (const char* name : {"203.0.113.3", "b", "c"}) quorum.voters.push_back({{name}});
    const auto needs_n3 = [&] {
        return std::ranges::count(guests::needed_members(state, cluster.hosts, {quorum}), 3U,
                                  &placement::Finding::number) == 1;
    };
    CHECK_FALSE(needs_n3());
    state.member(id(3))->condemnation = Condemnation{};
    CHECK_FALSE(needs_n3());
    SUBCASE("a voter is down") { quorum.voters.pop_back(); }
    SUBCASE("a member shuts down") { cluster.host(2).resources.evacuates = true; }
    CHECK(needs_n3());
    state.devices.push_back(
        {.name = "ceph", .agent = "fence_ceph", .plugs = {{id(3), "203.0.113.3"}}});
    CHECK(needs_n3());
    state.devices.back().plugs[0].plug = "203.0.113.9";
    CHECK_FALSE(needs_n3());
}

}  // namespace inquest::test::needed_members_test

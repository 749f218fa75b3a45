// When the alert about a lost storage or uplink begins and ends.
#include "heartbeat/guests/service_watch.hpp"

#include "tests/unit/placement/service.hpp"

namespace inquest::test::service_watch_test {

TEST_CASE("service alerts: a late report of the host does not end its alert") {
    using Fact = Service::Fact;
    Fact lacks = Fact::storage_hung;
    SUBCASE("of a storage") {}
    SUBCASE("of an uplink") { lacks = Fact::no_uplink; }
    Service cluster;
    cluster.add(1, 3);
    cluster.report(3, lacks, 1, "thing");
    guests::ServiceWatch watch;
    Instant now = Instant{} + 1h;
    const auto changes = [&] {
        now += 10s;
        std::string all;
        for (const auto& change :
             watch.update_from(cluster.told.state, cluster.hosts, now, cluster.wall))
            all += change.is_over ? "ends" : "begins";
        return all;
    };
    changes();
    REQUIRE(changes() == "begins");
    cluster.host(3).is_responsive = false;
    CHECK(changes().empty());
    CHECK(guests::has_lost_storage(cluster.hosts, id(3)) == (lacks == Fact::storage_hung));
    cluster.host(3).is_responsive = true;
    CHECK(changes().empty());
    CHECK(changes().empty());

    cluster.host(3).is_responsive = false;
    cluster.accept(released(1, 3, cluster.vm(1).epoch));
    CHECK(changes() == "ends");
}

}  // namespace inquest::test::service_watch_test

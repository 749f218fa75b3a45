// How long later VMs wait for one that the platform starts before them.
#include "heartbeat/placement/platform_order.hpp"

#include "tests/unit/placement/service.hpp"

namespace inquest::test::platform_order_test {
namespace {

/// n1 has got vm1, which has an order and does not run.
struct Leader : Service {
    Leader() {
        add(1, 1);
        told.state.vms.vm(uuid(1))->startup.order = 1;
    }

    bool is_passed_over_after(Duration time) {
        for (const Instant end = now + time; now < end; now += 1s)
            turns.follow(told.state, hosts, {}, now);
        return turns.passed_over(told.state, hosts, now).contains(uuid(1));
    }

    placement::TurnWatch turns;
    Instant now;
};

}  // namespace

TEST_CASE("platform order: a turn begins when the node's other starts have made room") {
    Leader cluster;
    cluster.report(1, Service::Fact::awaits_start_turn, 1);
    CHECK_FALSE(cluster.is_passed_over_after(5min));
    cluster.host(1).findings.reset();
    CHECK_FALSE(cluster.is_passed_over_after(58s));
    CHECK(cluster.is_passed_over_after(2s));
}

TEST_CASE("platform order: a VM that was passed over gets no second turn by queueing") {
    Leader cluster;
    CHECK(cluster.is_passed_over_after(60s));
    cluster.report(1, Service::Fact::awaits_start_turn, 1);
    CHECK(cluster.is_passed_over_after(5s));
}

}  // namespace inquest::test::platform_order_test

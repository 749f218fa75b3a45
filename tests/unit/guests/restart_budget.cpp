#include "heartbeat/guests/restart_budget.hpp"

#include <doctest/doctest.h>

namespace inquest::guests::restart_budget_test {

using namespace std::chrono_literals;

TEST_CASE("restart budget: a health check only reports while no restart is left") {
    ClusterState state;
    GuardedVm& vm = state.vms.list.emplace_back();
    vm.settings.restarts.most = 1;
    vm.settings.restarts.window = 1h;
    const auto timeout_at = [&](std::int64_t wall_seconds) {
        wire::DesiredState desired{.vms = {{.health = "agent", .health_timeout = 1min}}};
        mark_spent_restarts(state, wall_seconds, desired);
        return desired.vms.front().health_timeout;
    };
    CHECK(timeout_at(1000) == 1min);
    vm.failures.push_back({.wall_seconds = 1000, .uses_restart = true});
    CHECK(timeout_at(1000) == 1min);
    vm.failures.push_back(
        {.what = VmFailure::What::unhealthy, .wall_seconds = 1000, .uses_restart = false});
    CHECK(timeout_at(4600) == 0s);
    CHECK(timeout_at(4601) == 1min);
}

}  // namespace inquest::guests::restart_budget_test

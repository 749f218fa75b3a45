// What `inquest upgrade` says before it begins.
#include "heartbeat/cli/commands/upgrade_notice.hpp"

#include "heartbeat/config/defaults.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/watchdog/trust.hpp"
#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::upgrade_notice_test {
namespace {

using test::id;
using test::plan;

/// n3 has a trusted watchdog-mux, and these levels.
ClusterState cluster_with(const FenceTopology& levels) {
    ClusterState state = test::fenced_cluster().state;
    state.level = 4;
    state.recovery = config::default_recovery();
    AgreedMember& member = *state.member(id(3));
    member.fence = levels;
    member.enforcement = Enforcement::on;
    member.self_fencing = SelfFencing{{WatchdogKind::shared, Trusted::yes, 141s}, 30s};
    return state;
}

std::string said_on(int node, const ClusterState& state, std::string_view reason = "") {
    config::HostConfig host;
    host.self = id(node);
    host.watchdog = config::WatchdogConfig{.trusted_because = std::string(reason)};
    return join(upgrade_notices(state, host), "\n");
}

TEST_CASE("an upgrade names each node that loses its failover") {
    ClusterState state = cluster_with(plan({"bmc-n3", "self"}));
    CHECK(said_on(1, state).starts_with(
        "warning: n3 loses its failover after a power cut once all nodes run 0.6, if only"));
    CHECK(said_on(3, state, watchdog::former_default_reason).find("0.6, because only") !=
          std::string::npos);
    CHECK(said_on(3, state, "tested").empty());
    CHECK(said_on(1, cluster_with(plan({}))).starts_with("warning: n3 loses its failover once"));
    CHECK(said_on(1, cluster_with(plan({"bmc-n3"}))).empty());
    state.level = 5;
    CHECK(said_on(1, state).empty());
}

TEST_CASE("an upgrade names the settings that will change") {
    CHECK(said_on(1, cluster_with(plan({"pdu-a", "pdu-b"}))) ==
          "note: once all nodes run 0.6, a power-off of n3 needs all outlets");
}

TEST_CASE("an upgrade says how to keep a remedy off that was chosen so") {
    ClusterState state = cluster_with(plan({"bmc-n3"}));
    state.recovery->power_on = false;
    CHECK(said_on(1, state).find("new defaults power_on = true") != std::string::npos);
    CHECK(said_on(1, state).ends_with("push it again after the upgrade"));
    state.recovery.reset();
    CHECK(said_on(1, state).ends_with("power_on = true"));
}

}  // namespace
}  // namespace inquest::cli::upgrade_notice_test

// What happens to the legs of bonds, as events: whose, which one, on which paths.
#include "heartbeat/daemon/network/leg_transition.hpp"

#include "heartbeat/daemon/events/logged_event.hpp"
#include "tests/unit/core/node/cluster.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace inquest::daemon::leg_transition_test {

using namespace std::chrono_literals;

TEST_CASE("leg happening: each change says which leg of which bond, and what goes over it") {
    using To = netmon::LegChange::To;
    struct Row {
        const char* why;
        To to;
        const char* reason;
        std::vector<PathId> paths;
        const char* line;
    };
    const Row rows[] = {
        {"a leg is lost",
         To::broken,
         "no carrier",
         {PathId(0)},
         "bond=bond0 leg=eth1 state=broken reason=\"no carrier\" path=lan-a"},
        {"two VLANs stand on one bond",
         To::broken,
         "no carrier",
         {PathId(0), PathId(1)},
         "bond=bond0 leg=eth1 state=broken reason=\"no carrier\" path=lan-a,lan-b"},
        {"it is back", To::good, "", {PathId(1)}, "bond=bond0 leg=eth1 state=good path=lan-b"},
        {"the bond changes over",
         To::in_use,
         "",
         {PathId(0)},
         "bond=bond0 leg=eth1 state=in-use path=lan-a"},
        {"it was taken out of the bond",
         To::gone,
         "",
         {PathId(0)},
         "bond=bond0 leg=eth1 state=no-leg-any-more path=lan-a"},
    };
    const ClusterConfig cluster = test::cluster_config(3, 2);
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const Transition told =
            transition_of({row.to, "bond0", "eth1", row.reason, row.paths}, cluster, "n1", at(1s));
        CHECK(log_line(told) == row.line);
        CHECK(told.observer == "n1");
        CHECK(told.peer == "n1");
    }
}

TEST_CASE(
    "leg happening: the event has bond and leg by themselves, and other events have neither") {
    const ClusterConfig cluster = test::cluster_config(3, 2);
    LoggedEvent logged{
        transition_of({netmon::LegChange::To::broken, "bond0", "eth1", "no carrier", {PathId(0)}},
                      cluster, "n1", at(1s)),
        {}};
    const auto event = nlohmann::json::parse(event_message(logged));
    CHECK(event["event"] == "leg");
    CHECK(event["bond"] == "bond0");
    CHECK(event["leg"] == "eth1");
    CHECK(event["path"] == "lan-a");
    CHECK(event["from"] == "good");
    CHECK(event["to"] == "broken");
    CHECK(event["reason"] == "no carrier");
    logged.transition.kind = Transition::Kind::path;
    CHECK_FALSE(nlohmann::json::parse(event_message(logged)).contains("leg"));
}

}  // namespace inquest::daemon::leg_transition_test

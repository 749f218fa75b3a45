// Versions in the status, and when a node may go down for an upgrade.
#include "heartbeat/cli/text/versions.hpp"

#include "tests/unit/cli/drawn.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::versions_test {

TEST_CASE("upgrade: the versions, and what the cluster cannot spare") {
    Json status = Json::parse(R"({"node":"n2","version":"0.1.0","quorate":true,"coordinator":"n1",
        "votes_needed":2,"peers":[{"name":"n1","version":"0.1.0","verdict":"alive","votes":true},
        {"name":"n3","version":"0.1.1","verdict":"degraded","votes":true}]})");
    CHECK(versions_sentence(drawn::status(status), "0.1.1") ==
          "Versions: n1 and n2 run 0.1.0; n3 runs 0.1.1. Here 0.1.0 runs, 0.1.1 is installed: run "
          "`inquest upgrade --no-install`.");
    CHECK_FALSE(upgrade_obstacle(drawn::status(status)));
    status["peers"][1]["verdict"] = "left";
    CHECK(upgrade_obstacle(drawn::status(status)) == Error{"n3 has the verdict left"});
    status["peers"][1]["standing"] = "invited";
    CHECK(upgrade_obstacle(drawn::status(status)) ==
          Error{"the other nodes have no quorum without this one"});
}

TEST_CASE("upgrade: a turn waits for the versions of the peers") {
    api::Status status = drawn::status(Json::parse(R"({"version":"0.6.0","coordinator":"n2",
        "lease_remaining_ms":29928,"peers":[{"name":"n2","verdict":"alive"}]})"));
    CHECK(lacking_after_restart(status, status, {}) == "the version of n2");
}

}  // namespace inquest::cli::versions_test

// The report claims nothing of a time that this node has not seen.
#include "heartbeat/cli/text/past_text.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>

namespace inquest::cli::past_text_test {

using namespace std::chrono_literals;

TEST_CASE("report: the shared outages come first, and this node's part has only what happened") {
    incidents::Past past{.end = Wall(1h)};
    past.paths = {{.peer = "n2", .path = "lan-a"}};
    const auto place = [&](const char* words) { return report_text({}, past, 10s).find(words); };
    for (const char* words : {"ever", "armed", "lan-a"}) CHECK(place(words) == std::string::npos);
    CHECK(place("This node saw no path fall silent while") != std::string::npos);

    past.is_armed = false;
    past.paths.push_back({.peer = "n3", .path = "lan-b", .silences = 1});
    past.closest = {{.peer = "n3", .end = Wall(188s), .was_off = true}};
    CHECK(place("3m08s") < place("it was off"));
    CHECK(place("it was off") < place("only what this node saw"));
    CHECK(place("only what this node saw") < place("not armed"));
    CHECK(place("not armed") < place("lan-b"));
    CHECK(place("lan-b") != std::string::npos);
    CHECK(place("lan-a") == std::string::npos);
}

TEST_CASE("report: without a quorum no availability is known, and no failover is due") {
    incidents::Past past{.end = Wall(1h)};
    past.away_since = Wall(50min);
    past.vms = {{.vm = "web", .wanted = 1h}};
    past.closest = {{.peer = "n3", .begin = Wall(50min)}};
    const std::string text = report_text({}, past, 10s);
    CHECK(text.find("unknown") != std::string::npos);
    for (const char* words : {"100.000", "for a failover"})
        CHECK(text.find(words) == std::string::npos);
}

TEST_CASE("incident: a node that was away says how it dates what it has missed") {
    CHECK(missed_text({}).find("learnt") != std::string::npos);
}

}  // namespace inquest::cli::past_text_test

// Which transitions somebody is told of who does not look, and in what words.
#include "heartbeat/daemon/events/alert.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

namespace inquest::daemon::alert_test {

TEST_CASE("alert: what somebody should look at, and nothing else") {
    using Kind = Transition::Kind;
    struct Row {
        Kind kind;
        const char* from;
        const char* to;
        bool is_alert;
    };
    const Row rows[] = {
        {Kind::verdict, "suspect", "lost", true},
        {Kind::verdict, "lost", "fenced", true},
        {Kind::verdict, "lost", "hung", true},
        {Kind::verdict, "lost", "held", true},
        {Kind::verdict, "alive", "isolated", true},
        {Kind::verdict, "alive", "partitioned", true},
        {Kind::verdict, "alive", "degraded", false},
        {Kind::verdict, "alive", "left", false},
        {Kind::verdict, "degraded", "alive", false},
        {Kind::path, "late", "silent", false},
        {Kind::watchdog, "fed", "starved", true},
        {Kind::watchdog, "starved", "fed", true},
        {Kind::watchdog, "none", "fed", false},
        {Kind::space, "enough", "low", true},
        {Kind::watchdog, "holder", "no-holder", true},
        {Kind::watchdog, "no-holder", "holder", true},
        {Kind::lease, "granted", "ended", true},
        {Kind::lease, "none", "granted", false},
        {Kind::member, "1.1", "refused", true},
        {Kind::member, "1.1", "2.1", false},
        {Kind::fencing, "ready", "unfenceable", true},
        {Kind::fencing, "unfenceable", "ready", true},
        {Kind::fencing, "unknown", "unfenceable", true},
        {Kind::fencing, "unknown", "ready", false},
        {Kind::calls_for_condemnation, "", "", true},
        {Kind::agreed, "", "accepted", false},
        {Kind::leg, "good", "broken", true},
        {Kind::leg, "broken", "good", true},
        {Kind::leg, "", "no-leg-any-more", true},
        {Kind::leg, "", "in-use", false},
        {Kind::leg, "", "chosen", true},
        {Kind::flapping, "calm", "flaps", true},
        {Kind::flapping, "flaps", "calm", true},
    };
    for (const Row& row : rows) {
        CAPTURE(std::string(word(row.kind)) + " " + row.from + "->" + row.to);
        Transition transition;
        transition.kind = row.kind;
        transition.from = row.from;
        transition.to = row.to;
        CHECK(is_alert(transition) == row.is_alert);
    }
}

TEST_CASE("alert: guests whose disks do not answer are one, and so is its end") {
    Transition transition;
    transition.kind = Transition::Kind::verdict;
    transition.from = "alive";
    transition.to = "degraded";
    CHECK_FALSE(is_alert(transition));
    transition.facts = "storage=silent";
    CHECK(is_alert(transition));
    transition.to = "alive";
    transition.facts = "storage=answers";
    CHECK(is_alert(transition));
}

TEST_CASE("alert: the environment is in order, on one line each, and says what the log says") {
    Transition transition;
    transition.kind = Transition::Kind::verdict;
    transition.observer = "n1";
    transition.peer = "n3";
    transition.from = "suspect";
    transition.to = "lost";
    transition.reason = "nobody hears it\nand more";
    const auto environment = alert_environment(transition, "2026-11-27T12:00:00Z");
    CHECK(std::is_sorted(environment.begin(), environment.end(),
                         [](const auto& a, const auto& b) { return a.name < b.name; }));
    const auto value = [&](const std::string& name) {
        for (const FenceOption& each : environment) {
            if (each.name == name) return each.value;
        }
        return std::string("none");
    };
    CHECK(value("INQUEST_EVENT") == "verdict");
    CHECK(value("INQUEST_PEER") == "n3");
    CHECK(value("INQUEST_TO") == "lost");
    CHECK(value("INQUEST_TIME") == "2026-11-27T12:00:00Z");
    CHECK(value("INQUEST_TEXT").starts_with("peer=n3 verdict=suspect->lost reason="));
    for (const FenceOption& each : environment) CHECK(each.value.find('\n') == std::string::npos);
}

}  // namespace inquest::daemon::alert_test

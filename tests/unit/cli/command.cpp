// What was typed, and moments in time.
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/text/moment.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <sstream>
#include <string>
#include <vector>

namespace inquest::cli::command_test {
namespace {

using namespace std::chrono_literals;

TEST_SUITE("cli command") {
    TEST_CASE("verbs and their options") {
        const auto status = parse_command({"status", "--matrix", "--json", "--run", "/r"});
        REQUIRE(status);
        CHECK(status->verb == Verb::status);
        CHECK((status->matrix && status->json && !status->watch));
        CHECK(status->run == "/r");
        CHECK(status->etc == "/etc/inquest");

        const auto explain = parse_command({"--etc", "/e", "explain", "n3"});
        REQUIRE(explain);
        CHECK(explain->verb == Verb::explain);
        CHECK(explain->node == "n3");
        CHECK(explain->etc == "/e");
        CHECK(parse_command({"explain"})->node == "self");

        const auto events = parse_command({"events", "--since", "10m", "--follow"});
        REQUIRE(events);
        CHECK((events->verb == Verb::events && events->follow && events->since == "10m"));

        CHECK(parse_command({"config", "check", "/x"})->checked == "/x");
        CHECK_FALSE(parse_command({"config", "check"})->checked);
        CHECK(parse_command({"paths"})->verb == Verb::paths);
        CHECK(parse_command({"doctor", "--json"})->json);

        const auto why = parse_command({"why-rebooted", "--state", "/s"});
        REQUIRE(why);
        CHECK(why->verb == Verb::why_rebooted);
        CHECK(why->state == "/s");
    }

    TEST_CASE("what is no command is wrong usage, on one line") {
        for (const char* typed : {"--json", "stauts", "status --matrx", "paths --matrix", "config",
                                  "explain n1 n2", "--run", "events --since"}) {
            CAPTURE(std::string(typed));
            std::istringstream stream(typed);
            std::vector<std::string> words;
            for (std::string word; stream >> word;) words.push_back(word);
            const auto command = parse_command(words);
            REQUIRE_FALSE(command);
            CHECK(command.error().kind == Aside::Kind::wrong_usage);
            CHECK(command.error().text.starts_with("inquest: wrong usage: "));
            CHECK(command.error().text.find('\n') == command.error().text.size() - 1);
        }
    }

    TEST_CASE("a misspelt verb gets a suggestion") {
        CHECK(parse_command({"stauts"}).error().text ==
              "inquest: wrong usage: \"stauts\" is not a command: did you mean `status`?\n");
        CHECK(parse_command({"config", "chek"}).error().text ==
              "inquest: wrong usage: \"chek\" is not a command: did you mean `check`?\n");
    }

    TEST_CASE("an unknown option is not called a command") {
        CHECK(parse_command({"vm", "stop", "--all"}).error().text ==
              "inquest: wrong usage: \"--all\" is not an option of this command: see inquest vm "
              "stop --help\n");
    }

    TEST_CASE("the help has each command in a group, and a bare call shows it") {
        const Aside bare = parse_command({}).error();
        CHECK(bare.kind == Aside::Kind::wrong_usage);
        CHECK(bare.text == parse_command({"--help"}).error().text);
        CHECK(bare.text.find("Daily commands:\n  status") < bare.text.find("commands:"));
        CHECK(bare.text.find("Other commands") == std::string::npos);
    }

    TEST_CASE("health lists, and mutes for a bounded time") {
        using Action = HealthOptions::Action;
        CHECK(parse_command({"health", "--json"}).value().verb == Verb::health);
        CHECK(parse_command({"health"}).value().health.action == Action::list);
        CHECK(parse_command({"health", "codes"}).value().health.action == Action::codes);
        CHECK(parse_command({"health", "unmute", "x"}).value().health.action == Action::unmute);
        const HealthOptions mute =
            parse_command({"health", "mute", "x", "disk", "--for", "7d"}).value().health;
        CHECK((mute.action == Action::mute && mute.code == "x" && mute.subject == "disk"));
        CHECK(mute.length == 7 * 24h);
        CHECK_FALSE(parse_command({"health", "mute", "x"}));
        for (const char* length : {"1s", "1.5d", "365d"})
            CHECK(parse_command({"health", "mute", "x", "--for", length}));
        for (const char* length : {"", "d", "7", "999ms", "8761h", "366d", "8784d"})
            CHECK_FALSE(parse_command({"health", "mute", "x", "--for", length}));
    }

    TEST_CASE("help and version are answers") {
        for (const char* word : {"--help", "--version"}) {
            const auto command = parse_command({word});
            REQUIRE_FALSE(command);
            CHECK(command.error().kind == Aside::Kind::answer);
        }
        CHECK(parse_command({"status", "--help"}).error().text.find("--matrix") !=
              std::string::npos);
        CHECK(parse_command({"--help"}).error().text.find("Exit codes") != std::string::npos);
    }

    TEST_CASE("a moment is ISO 8601") {
        struct Row {
            std::string written;
            std::optional<Duration> since_1970;
        };
        const Row rows[] = {
            {"1970-01-01T00:00:00Z", 0s},
            {"1970-01-02 00:00", 24h},
            {"1970-01-01T01:00:00+01:00", 0s},
            {"1970-01-01T00:00:00-0130", 90min},
            {"1970-01-01T00:00:01.25Z", 1250ms},
            {"1970-01-01T00:00:01.123456789012Z", 1123456789ns},
            {"1970-02-30T00:00:00Z", std::nullopt},
            {"1970-01-01T24:00:00Z", std::nullopt},
            {"1970-01-01", std::nullopt},
            {"1970-01-01T00:00:00X", std::nullopt},
            {"10m", std::nullopt},
            {"", std::nullopt},
        };
        for (const Row& row : rows) {
            CAPTURE(row.written);
            const auto moment = parse_wall(row.written);
            CHECK(moment.has_value() == row.since_1970.has_value());
            if (moment && row.since_1970) CHECK(moment->time_since_epoch() == *row.since_1970);
        }
    }

    TEST_CASE("--since is a length or a moment") {
        const Wall now(std::chrono::hours(1000));
        CHECK(parse_since("10m", now) == 10min);
        CHECK(parse_since("-1h", now) == 1h);
        CHECK(parse_since("-30d", now) == 720h);
        CHECK_FALSE(parse_since("--1h", now));
        CHECK_FALSE(parse_since("d", now));
        CHECK(parse_since("1970-02-11T15:00:00Z", now) == 1h);
        CHECK_FALSE(parse_since("1970-02-11T17:00:00Z", now));
        CHECK_FALSE(parse_since("yesterday", now));
        CHECK(elapsed("1970-01-01T00:00:00Z", "1970-01-01T00:00:02Z") == 2s);
        CHECK_FALSE(elapsed("1970-01-01T00:00:02Z", "1970-01-01T00:00:00Z"));
        CHECK_FALSE(elapsed("soon", "1970-01-01T00:00:00Z"));
    }
}

}  // namespace
}  // namespace inquest::cli::command_test

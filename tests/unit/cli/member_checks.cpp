// The checks that `init` and `join` wait for, and their table.
#include "heartbeat/cli/text/member_checks.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::member_checks_test {
namespace {

std::vector<MemberCheck> checks_of(const Json& ledger, const Json& status, const char* version) {
    return member_checks(ledger, api::parse<api::Status>(line(status)).value(), version);
}

TEST_SUITE("cli life") {
    Json status_of_n4(const std::string& here, const std::string& there) {
        return Json::parse(R"({"version":"1","node":"n4","peers":[
            {"name":"n1","paths":[{"name":"lan-a","state":")" +
                           here + R"("}]}],
            "matrix":{"members":["n1","n4"],"paths":["lan-a"],"views":[
            {"observer":"n1","rows":[{"peer":"n4","cells":[")" +
                           there + R"("]}]}]}})");
    }

    Json ledger_of_n4(const char* standing, const char* more) {
        return Json::parse(
            R"({"node":"n4","member":4,"cluster":"lab","voters":3,"voters_reached":3,
                "links":[{"peer":"n1","path":"lan-a","up":true,"mtu":1400}],"standing":")" +
            std::string(standing) + "\"" + more + "}");
    }

    constexpr const char* voting =
        R"(,"coordinator":"n1","members":[{"name":"n4","may_vote":true,"votes":true}])";

    std::string with_clock(int seconds_ahead) {
        return voting + (",\"clock_ahead_s\":" + std::to_string(seconds_ahead));
    }

    std::string drawn(const Json& ledger, const Json& status) {
        return checks_text(Screen{}, checks_of(ledger, status, "1"));
    }

    TEST_CASE("all is well") {
        const Json ledger = ledger_of_n4("joined", voting);
        const auto checks = checks_of(ledger, status_of_n4("fresh", "late"), "1");
        CHECK(is_settled(checks));
        CHECK(drawn(ledger, status_of_n4("fresh", "late")) ==
              "state  check        finding\n"
              "ok     path lan-a   heartbeats both ways and full-size messages, 1 node\n"
              "ok     member       member 4 of lab\n"
              "ok     vote         it votes\n"
              "ok     coordinator  n1\n");
    }

    TEST_CASE("nobody waits for a peer that is lost or has left") {
        const auto is_dead = [](Verdict verdict, api::Standing standing) {
            api::Status status;
            api::Peer& peer = status.peers.emplace_back();
            peer.verdict = verdict;
            peer.standing = standing;
            return has_dead_path_or_peer(status);
        };
        CHECK(is_dead(Verdict::lost, api::Standing::joined));
        CHECK(is_dead(Verdict::left, api::Standing::joined));
        CHECK_FALSE(is_dead(Verdict::unknown, api::Standing::joined));
        CHECK_FALSE(is_dead(Verdict::lost, api::Standing::invited));
    }

    TEST_CASE("what a member waits for, and what is only worse") {
        struct Row {
            const char* why;
            Json ledger;
            Json status;
            bool settled;
            const char* told;
        };
        // clang-format off
        const Row rows[] = {
            {"nobody is heard yet", ledger_of_n4("none", ""), status_of_n4("blind", "blind"), false,
             "no heartbeats from n1; no heartbeats arrive at n1"},
            {"they hear nothing of it", ledger_of_n4("joined", voting),
             status_of_n4("fresh", "silent"), true, "no heartbeats arrive at n1"},
            {"the ledger has not come", ledger_of_n4("none", ""), status_of_n4("fresh", "fresh"),
             false, "the cluster's ledger (after a reset"},
            {"the daemon knows better", ledger_of_n4("none", R"(,"trouble":"port 7741 is taken")"),
             status_of_n4("fresh", "fresh"), false, "port 7741 is taken"},
            {"invited, and nobody leads", ledger_of_n4("invited", ""),
             status_of_n4("fresh", "fresh"), false, "a coordinator: 3 of 3 voters are reached"},
            {"invited, and it is on its way", ledger_of_n4("invited", R"(,"coordinator":"n1")"),
             status_of_n4("fresh", "fresh"), false, "the cluster to accept the invitation"},
            {"its clock is right", ledger_of_n4("joined", with_clock(-2).c_str()),
             status_of_n4("fresh", "fresh"), true, "ok     clock        within 2 s of n1's"},
            {"its clock is wrong", ledger_of_n4("joined", with_clock(75).c_str()),
             status_of_n4("fresh", "fresh"), true, "75 s ahead of n1's: let NTP set both"},
            {"its clock is wrong the other way", ledger_of_n4("joined", with_clock(-3).c_str()),
             status_of_n4("fresh", "fresh"), true, "3 s behind n1's"},
            {"its vote is on its way",
             ledger_of_n4("joined",
         R"(,"coordinator":"n1","members":[{"name":"n4","may_vote":true,"votes":false}])"),
             status_of_n4("fresh", "fresh"), false, "a vote"},
            {"it was invited without a vote",
             ledger_of_n4("joined",
         R"(,"coordinator":"n1","members":[{"name":"n4","may_vote":false,"votes":false}])"),
             status_of_n4("fresh", "fresh"), true, "it does not vote"},
        };
        // clang-format on
        for (const Row& row : rows) {
            CAPTURE(row.why);
            CHECK(is_settled(checks_of(row.ledger, row.status, "1")) == row.settled);
            CAPTURE(drawn(row.ledger, row.status));
            CHECK(drawn(row.ledger, row.status).find(row.told) != std::string::npos);
        }
    }

    TEST_CASE("messages that do not fit, another version, and answers that are none") {
        Json ledger = ledger_of_n4("joined", voting);
        ledger["links"][0]["mtu"] = 469;
        CHECK(drawn(ledger, status_of_n4("fresh", "fresh"))
                  .find("n1 (the MTU is not measured yet)") != std::string::npos);
        ledger["links"][0]["mtu"] = 1199;
        CHECK(drawn(ledger, status_of_n4("fresh", "fresh"))
                  .find("no full-size messages with n1 (1199 bytes fit: check the MTU)") !=
              std::string::npos);
        CHECK(checks_text(Screen{}, checks_of(ledger, status_of_n4("fresh", "fresh"), "2"))
                  .find("inquest is 2 and inquestd 1") != std::string::npos);
        const auto checks = checks_of(Json::object(), Json::object(), "1");
        CHECK_FALSE(is_settled(checks));
        REQUIRE(first_missing(checks) != nullptr);
        CHECK(first_missing(checks)->what.find("the cluster's ledger") != std::string::npos);
    }
}

}  // namespace
}  // namespace inquest::cli::member_checks_test

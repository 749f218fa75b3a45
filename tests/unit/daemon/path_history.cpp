// What transitions add up to: one alert for what flaps, and which others wait for it.
#include "heartbeat/daemon/network/path_history.hpp"

#include "heartbeat/daemon/events/alert.hpp"
#include "tests/unit/core/node/cluster.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>

namespace inquest::daemon::path_history_test {

using namespace std::chrono_literals;

namespace {

/// 14:00 on some day, an hour after the machine has booted.
constexpr Duration realtime = std::chrono::hours(24 * 20'000 + 14);

class Story {
 public:
    std::optional<Transition> path(const char* peer, const char* name, const char* to) {
        return heed({.kind = Transition::Kind::path,
                     .when = now_,
                     .observer = "n1",
                     .peer = peer,
                     .path = name,
                     .from = "",
                     .to = to,
                     .facts = "",
                     .reason = ""});
    }
    std::optional<Transition> leg(const char* to) { return heed(leg_transition(to)); }
    Transition leg_transition(const char* to) const {
        return {.kind = Transition::Kind::leg,
                .when = now_,
                .observer = "n1",
                .peer = "n1",
                .path = "lan-a",
                .from = "",
                .to = to,
                .facts = "bond=bond0 leg=eth1",
                .reason = ""};
    }
    Transition verdict(const char* peer, const char* to) const {
        return {.kind = Transition::Kind::verdict,
                .when = now_,
                .observer = "n1",
                .peer = peer,
                .path = "",
                .from = "",
                .to = to,
                .facts = "",
                .reason = ""};
    }
    /// Seven changes, one a second; what the last one says.
    std::optional<Transition> flap(const char* peer, const char* name) {
        std::optional<Transition> last;
        for (int i = 0; i < 7; ++i) last = path(peer, name, i % 2 == 0 ? "silent" : "fresh");
        return last;
    }
    Clocks clocks() const { return {now_, realtime + (now_ - at(1h)), {}}; }
    void pass(Duration time) { now_ += time; }

    std::optional<Transition> heed(const Transition& transition) {
        now_ += 1s;
        return history.heed(transition, clocks());
    }

 private:
    ClusterConfig cluster_ = test::cluster_config(3, 3);
    Instant now_ = at(1h);

 public:
    PathHistory history{cluster_, "n1"};
};

}  // namespace

TEST_CASE("path history: a flapping path is not up while this node's half is broken") {
    Story story;
    story.flap("n2", "lan-a");
    story.path("n2", "lan-a", "fresh");
    const Flapping::Flap flap = story.history.flapping().flapping().at(0);
    CHECK(story.history.is_up(flap));
    story.history.own_half(PathId(0), Way::down, story.clocks());
    CHECK_FALSE(story.history.is_up(flap));
    story.history.own_half(PathId(0), Way::up, story.clocks());
    CHECK(story.history.is_up(flap));
}

TEST_CASE("path history: clean restarts of a peer are no flapping") {
    Story story;
    for (int i = 0; i < 8; ++i) {
        story.heed(story.verdict("n2", "left"));
        CHECK_FALSE(story.path("n2", "lan-a", "silent").has_value());
        CHECK_FALSE(story.path("n2", "lan-a", "fresh").has_value());
        story.heed(story.verdict("n2", "alive"));
    }
    CHECK(story.flap("n2", "lan-a").has_value());
}

TEST_CASE("path history: the seventh change is told, in words that say what follows") {
    Story story;
    const auto told = story.flap("n2", "lan-a");
    REQUIRE(told.has_value());
    CHECK(told->reason ==
          "lan-a to n2 flaps: 7 changes in 6s; further ones are suppressed until it is stable for "
          "5m (14:05:07Z)");
    CHECK(is_alert(*told));
    CHECK(log_line(*told).starts_with("peer=n2 path=lan-a flapping=calm->flaps changes=7 "));
    CHECK_FALSE(story.path("n2", "lan-a", "fresh").has_value());
    CHECK_FALSE(story.heed(*told).has_value());

    story.pass(5min - 2s);
    CHECK(story.history.tick(story.clocks()).empty());
    story.pass(1s);
    const auto calm = story.history.tick(story.clocks());
    REQUIRE(calm.size() == 1);
    CHECK(calm[0].reason == "lan-a to n2 is stable again, and up; changes suppressed: 1");
    CHECK(is_alert(calm[0]));
}

TEST_CASE("path history: late, blind and a bond that changes over are no ups and downs") {
    Story story;
    for (int i = 0; i < 50; ++i) {
        CHECK_FALSE(story.path("n2", "lan-a", i % 2 == 0 ? "late" : "fresh").has_value());
        CHECK_FALSE(story.path("n2", "lan-b", i % 2 == 0 ? "blind" : "fresh").has_value());
        CHECK_FALSE(story.leg("in-use").has_value());
    }
}

TEST_CASE("path history: which alerts wait") {
    Story story;
    CHECK_FALSE(story.history.holds_back(story.leg_transition("broken")));
    std::optional<Transition> told;
    for (int i = 0; i < 7; ++i) told = story.leg(i % 2 == 0 ? "broken" : "good");
    REQUIRE(told.has_value());
    CHECK(told->reason.starts_with("eth1 of bond0 flaps: 7 changes in 6s"));
    CHECK(story.history.holds_back(story.leg_transition("broken")));
    CHECK(story.history.holds_back(story.leg_transition("good")));

    const auto holds = [&](const char* peer, const char* to) {
        return story.history.holds_back(story.verdict(peer, to));
    };
    CHECK_FALSE(holds("n2", "partitioned"));
    CHECK_FALSE(holds("n2", "partitioned"));  // nothing flaps to n2
    story.flap("n3", "lan-a");
    CHECK_FALSE(holds("n3", "partitioned"));
    CHECK(holds("n3", "partitioned"));
    for (const char* word : {"lost", "isolated", "held", "fenced"}) CHECK_FALSE(holds("n3", word));
    story.pass(5min);
    story.history.tick(story.clocks());
    story.flap("n3", "lan-a");
    CHECK_FALSE(holds("n3", "partitioned"));
}

TEST_CASE("path history: names become paths and peers, and strangers are left out") {
    Story story;
    const auto both = [&](const char* to) {
        for (const char* path : {"lan-a", "lan-b"}) story.path("n2", path, to);
        story.pass(1min);
        story.history.tick(story.clocks());
    };
    story.path("n2", "lan-c", "fresh");
    story.path("nobody", "lan-a", "silent");
    story.path("n2", "no-path", "silent");
    both("fresh");
    for (int i = 0; i < 3; ++i) {
        both("silent");
        both("fresh");
    }
    const auto found = story.history.joint_losses().meaningful();
    REQUIRE(found.size() == 1);
    CHECK((found[0].one == PathId(0) && found[0].other == PathId(1)));
    CHECK(found[0].together == 3);
}

}  // namespace inquest::daemon::path_history_test

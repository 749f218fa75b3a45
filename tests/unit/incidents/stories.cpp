// The stories that become tasks of Proxmox VE.
#include "heartbeat/incidents/stories.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace inquest::incidents::stories_test {
namespace {

using namespace std::chrono_literals;

constexpr Wall zero{1000h};

struct Observer {
    std::string name = "n1";
    StoryReader reader{};
    int index = 0;

    void see(Duration at, Event event) {
        event.time = zero + at;
        event.observer = name;
        reader.take(event);
    }
    void agree(Duration at, const std::string& entry, const std::string& facts) {
        see(at, {.kind = "agreed",
                 .to = "accepted",
                 .reason = entry,
                 .facts = fmt::format("index={} entry={} {}", ++index, entry, facts)});
    }
    void condemn() { agree(1s, "condemned", "node=n3 incarnation=6"); }
    void fence(Duration at) {
        agree(at, "fence-result", "node=n3 result=done");
        see(at, {.peer = "n3", .kind = "verdict", .to = "fenced"});
    }
    void fail_over() {
        condemn();
        fence(2s);
        agree(3s, "vm-assigned", "node=n1 from=n3 vm=101");
    }
    void downtime(Duration at, const char* to, const char* cause, const char* node = "n3") {
        see(at, {.peer = node,
                 .kind = "downtime",
                 .to = to,
                 .reason = "101 was down",
                 .facts = fmt::format("cause={} down_ms={} on=n1 vm=101", cause, at / 1ms)});
    }
    void leg(Duration at, const char* to, const std::string& which) {
        see(at, {.kind = "leg", .to = to, .facts = "bond=bond0 leg=" + which});
    }
    std::vector<Story> stories(Duration at) { return reader.stories(zero + at); }
    std::string keys(Duration at) {
        std::string all;
        for (const Story& story : stories(at)) all += (all.empty() ? "" : " ") + story.key;
        return all;
    }
};

std::string log_of(const Story& story) {
    std::string log;
    for (const auto& [time, text] : story.lines) log += text + "\n";
    return log;
}

TEST_CASE("stories: all survivors have a fencing, and only the new node has the failover") {
    Observer n1, n2{"n2"}, n3{"n3"};
    for (Observer* one : {&n1, &n2, &n3}) {
        one->fail_over();
        one->agree(4s, "vm-assigned", "node=n4 from=n3 vm=102");
        CHECK(one->keys(8s).empty());
        one->downtime(9s, "running", "node");
    }
    CHECK(n1.keys(1h) == "failover-101-3 fence-n3-6-1");
    CHECK(n2.keys(1h) == "fence-n3-6-1");
    CHECK(n3.keys(1h).empty());
    CHECK(log_of(n1.stories(1h).at(0)) ==
          "101 went down on n3: its node failed\ncondemned\nfence-result\nn3 is fenced\n"
          "vm-assigned\n101 was down, and runs on n1\n");
    CHECK(n1.keys(25h).empty());
}

TEST_CASE("stories: Ceph switches nothing off, and its cut is told once") {
    Observer n1;
    n1.condemn();
    for (const char* text : {"attempt 1 to switch n3 off begins: ceph by n2",
                             "ceph has cut n3 off from its storage, confirmed by n2",
                             "ceph has cut n3 off from its storage, confirmed by n1"})
        n1.see(2s, {.kind = "agreed", .to = "accepted", .reason = text, .facts = "node=n3"});
    n1.fence(3s);
    CHECK(log_of(n1.stories(1h).at(0)) ==
          "condemned\nattempt 1 to fence n3 begins: ceph by n2\n"
          "ceph has cut n3 off from its storage, confirmed by n2\nfence-result\nn3 is fenced\n");
}

TEST_CASE("stories: a fencing fails once, however often it is tried") {
    Observer n1;
    n1.condemn();
    n1.agree(2s, "fence-result", "node=n3 result=failed");
    CHECK(n1.keys(11s).empty());
    SUBCASE("the next level helps at once") {
        n1.fence(12s);
        CHECK(n1.keys(1h) == "fence-n3-6-1");
    }
    SUBCASE("the node returns by itself") {
        n1.agree(12s, "incarnation-begun", "node=n3 incarnation=7 was=condemned");
        CHECK(n1.keys(1h) == "fence-n3-6-1-failed");
    }
    SUBCASE("a person helps after days") {
        for (Duration at = 1min; at < 2h; at += 1min)
            n1.agree(at, "fence-result", "node=n3 result=failed");
        CHECK(n1.keys(2h) == "fence-n3-6-1-failed");
        CHECK(n1.stories(2h).at(0).error == "fence-result");
        n1.agree(60h, "confirmed-off", "node=n3");
        const Story story = n1.stories(61h).at(0);
        CHECK((story.error.empty() && story.lines.size() == story_lines_max));
        CHECK(log_of(story).starts_with("condemned\n"));
        CHECK(log_of(story).ends_with("confirmed-off\n"));
    }
}

TEST_CASE("stories: a storage cut of a node that is still heard is a fencing") {
    Observer n1;
    n1.condemn();
    n1.agree(2s, "fence-result", "node=n3 result=done");
    CHECK(n1.keys(20s).empty());
    n1.agree(21s, "vm-assigned", "node=n2 from=n3 vm=101");
    CHECK(n1.keys(1h) == "fence-n3-6-1");
}

TEST_CASE("stories: an acquittal, a move and a restart in place are none") {
    Observer n1;
    n1.condemn();
    n1.agree(2s, "acquitted", "node=n3");
    n1.agree(3s, "vm-assigned", "node=n1 vm=101");
    n1.downtime(4s, "running", "move");
    n1.downtime(5s, "running", "crash", "n1");
    n1.agree(6s, "vm-assigned", "node=n1 from=n1 vm=101");
    CHECK(n1.keys(1h).empty());
    n1.agree(2h, "vm-assigned", "node=n1 vm=101");
    n1.downtime(2h, "running", "storage");
    CHECK(n1.keys(3h) == "failover-101-5");
}

TEST_CASE("stories: the ends of a failover") {
    Observer n1;
    n1.fail_over();
    n1.downtime(4s, "down", "node");
    SUBCASE("its start fails, and the next succeeds") {
        n1.agree(20s, "vm-failed", "node=n1 what=start-failed vm=101");
        n1.agree(30s, "vm-assigned", "node=n1 vm=101");
        n1.downtime(40s, "running", "node");
        CHECK(n1.keys(1h) == "fence-n3-6-1 failover-101-3-failed failover-101-5");
    }
    SUBCASE("it does not start") {
        CHECK(n1.keys(5min) == "fence-n3-6-1");
        CHECK(n1.keys(6min) == "fence-n3-6-1 failover-101-3-failed");
    }
    SUBCASE("inquestd restarts, and never reports the end of the downtime") {
        n1.see(5s, {.kind = "lease", .from = "none", .to = "granted"});
        CHECK(n1.keys(1h) == "fence-n3-6-1 failover-101-3");
    }
    SUBCASE("this node fails too") {
        n1.agree(1h, "vm-assigned", "node=n2 from=n1 vm=101");
        CHECK(n1.keys(2h) == "fence-n3-6-1");
    }
}

TEST_CASE("stories: a change of legs has its cause, and fails if the bond does not follow") {
    Observer n1;
    n1.leg(0s, "good", "eth1");
    n1.leg(5min, "broken", "eth0");
    n1.leg(5min, "in-use", "eth1");
    n1.leg(9min, "chosen", "eth0");
    const std::vector<Story> all = n1.stories(10min);
    REQUIRE(all.size() == 2);
    CHECK(log_of(all[0]) == "eth0 of bond0 has failed\nbond0 now uses eth1\n");
    CHECK((all[0].error.empty() && !all[1].error.empty()));
}

TEST_CASE("stories: a bond that flaps makes four in an hour") {
    Observer n1;
    for (Duration at = 0s; at < 1h; at += 20s) n1.leg(at, "in-use", "eth1");
    CHECK(n1.stories(1h).size() == 3);
    CHECK(n1.stories(61min).size() == 4);
}

}  // namespace
}  // namespace inquest::incidents::stories_test

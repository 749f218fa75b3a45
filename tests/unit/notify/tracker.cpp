// Three nodes' trackers, second by second: who sends what.
#include "heartbeat/notify/tracker.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::notify::tracker_test {
namespace {

using namespace std::chrono_literals;
using Texts = std::vector<std::string>;

Problem fenced(const std::string& node) {
    return {.key = node_key(node), .node = node, .is_failure = true, .is_notable = true};
}
Problem vm_down() { return {.key = "down:web", .vm = "web", .is_failure = true, .grace = 1min}; }
Problem path_down() { return {.key = "path:lan-a", .grace = 2min}; }

Problem no_quorum(const std::string& node) {
    return {.key = node_key(node),
            .node = node,
            .is_failure = true,
            .grace = 15s,
            .what = node + " has no quorum",
            .why = "1 of 3 votes",
            .over = node + " has a quorum again"};
}

struct Cluster {
    std::map<std::string, Tracker> trackers;
    std::set<std::string> up{"n1", "n2", "n3"};
    std::set<std::string> without_mail;
    bool has_quorum = true;
    std::map<std::string, std::vector<Problem>> own;  ///< what only one node sees
    Wall now = Wall{} + 1000h;

    /// The messages that arrive while all nodes that are up see these problems.
    Texts pass(Duration length, const std::vector<Problem>& problems = {}) {
        Texts sent;
        for (const Wall end = now + length; now < end; now += 1s) {
            std::map<std::string, News> due;
            for (const std::string& node : up) {
                Observation seen{
                    .node = node, .has_quorum = has_quorum, .problems = own[node], .present = up};
                seen.problems.insert(seen.problems.end(), problems.begin(), problems.end());
                for (const char* other : {"n1", "n2", "n3"}) {
                    if (!up.contains(other)) seen.absent.insert(other);
                }
                trackers[node].update(seen, {"mail"}, now);
                if (const auto news = trackers[node].due("mail", now)) due[node] = *news;
            }
            for (const auto& [node, news] : due) send(node, news, sent);
        }
        return sent;
    }

    void send(const std::string& node, const News& news, Texts& sent) {
        if (without_mail.contains(node)) return trackers[node].failed("mail", now);
        sent.push_back(node);
        for (const Tracked& one : news.begun) sent.back() += " +" + one.problem.key;
        for (const Tracked& one : news.ended) sent.back() += " -" + one.problem.key;
        for (const std::string& topics : topics_of(news)) {
            if (has_quorum) {
                for (const std::string& each : up) trackers[each].delivered("mail", topics, now);
            } else {
                trackers[node].delivered("mail", topics, now, Recorded::no);
            }
        }
    }

    void restart(const std::string& node) {
        const nlohmann::json saved = trackers[node].saved();
        trackers[node] = {};
        trackers[node].restore(saved, now);
    }
};

}  // namespace

TEST_CASE("tracker: a power cut gives two messages, and the first waits for the failover") {
    Cluster cluster;
    cluster.up.erase("n1");
    CHECK(cluster.pass(40s, {fenced("n1"), vm_down()}).empty());
    CHECK(cluster.pass(15s, {fenced("n1")}) == Texts{"n2 +node:n1"});
    cluster.restart("n2");
    CHECK(cluster.pass(10min, {fenced("n1")}).empty());
    CHECK(cluster.pass(1min).empty());
    cluster.up.insert("n1");
    cluster.own["n1"] = {unclean_boot("n1")};
    cluster.pass(1s);
    cluster.own.clear();
    CHECK(cluster.pass(15min) == Texts{"n2 -node:n1"});
    for (const auto& known : cluster.trackers) CHECK(known.second.saved().empty());
    CHECK(cluster.pass(2min, {fenced("n1")}).size() == 1);
}

TEST_CASE("tracker: a power cut of all nodes gives one message") {
    Cluster cluster;
    for (const std::string& node : cluster.up) cluster.own[node] = {power_cut(node)};
    cluster.pass(1s);
    cluster.own.clear();
    CHECK(cluster.pass(1min) == Texts{"n1 -power-cut:"});
    CHECK(cluster.pass(15min).empty());
}

TEST_CASE("tracker: a power cut is told only if no host has outlasted it, and nobody has told it") {
    CHECK(have_all_rebooted({{"n1", 4}, {"n2", 7}}, {{"n1", 5}}));
    CHECK_FALSE(have_all_rebooted({{"n1", 4}, {"n2", 7}}, {{"n1", 5}, {"n2", 7}}));
    CHECK_FALSE(have_all_rebooted({}, {{"n1", 5}}));
    const auto agreed = [](const std::string& facts) {
        return incidents::Event{.peer = "n1", .kind = "agreed", .to = "accepted", .facts = facts};
    };
    const auto boot = [&](const char* facts) {
        return agreed(std::string("entry=incarnation-begun ") + facts);
    };
    const auto told = [&](const News& news) { return agreed("topics=" + topics_of(news).at(0)); };
    const auto key = [](const std::vector<incidents::Event>& events) {
        return problem_of_cold_start("n3", {{"n1", 5}, {"n2", 9}}, events).value_or(Problem{}).key;
    };
    const incidents::Event cut = told({.ended = {Tracked{.problem = power_cut("n1")}}});
    const incidents::Event missed = told({.begun = {Tracked{.problem = fenced("n3")}}});
    const incidents::Event n1 = boot("node=n1 incarnation=5"), n3 = boot("node=n3");
    CHECK(key({n1, n3}) == power_cut_key);
    CHECK(key({boot("node=n1 incarnation=4"), cut, n1, n3}) == power_cut_key);
    CHECK(key({n1, cut, n3}).empty());
    // n2 has crashed after the message.
    CHECK(key({n1, boot("node=n2 incarnation=8"), cut, boot("node=n2 incarnation=9"), n3}).empty());
    CHECK(key({missed, n1, n3}) == "node:n3");
    CHECK(key({n1, boot("node=n3 was=condemned")}) == "node:n3");
}

TEST_CASE("tracker: the next node sends what the first cannot, and the first then drops it") {
    Cluster cluster{.without_mail = {"n1"}};
    CHECK(cluster.pass(3min, {vm_down()}) == Texts{"n2 +down:web"});
    cluster.without_mail.clear();
    CHECK(cluster.pass(10min, {vm_down()}).empty());
}

TEST_CASE("tracker: one message arrives when the network returns, even after the incident") {
    Cluster cluster{.without_mail = {"n1", "n2", "n3"}};
    CHECK(cluster.pass(10min, {vm_down()}).empty());
    CHECK(cluster.pass(10min).empty());
    cluster.without_mail.clear();
    const Texts sent = cluster.pass(15min);
    REQUIRE(sent.size() == 1);
    CHECK(sent.front().ends_with(" -down:web"));
}

TEST_CASE("tracker: a problem that one node sees is neither ended by others nor holds others") {
    Cluster cluster{.own = {{"n3", {path_down()}}}};
    CHECK(cluster.pass(10min) == Texts{"n3 +path:lan-a"});
    CHECK(cluster.pass(3min, {vm_down()}) == Texts{"n1 +down:web"});
    CHECK(cluster.pass(3min) == Texts{"n1 -down:web"});
    cluster.own.clear();
    CHECK(cluster.pass(10min) == Texts{"n3 -path:lan-a"});
}

TEST_CASE("tracker: a short problem gives no message, and one that flaps gives one") {
    Cluster cluster;
    CHECK(cluster.pass(100s, {path_down()}).empty());
    CHECK(cluster.pass(1min).empty());
    CHECK(cluster.pass(3min, {path_down()}).size() == 1);
    for (int round = 0; round < 4; ++round) {
        CHECK(cluster.pass(2min).empty());
        CHECK(cluster.pass(3min, {path_down()}).empty());
    }
}

TEST_CASE("tracker: a slow fencing and a VM that waits for a moment are still one message") {
    Cluster cluster{.up = {"n1", "n2"}};
    Problem fencing = fenced("n3"), unknown = vm_down();
    fencing.is_under_way = true;
    unknown.grace = 3min;
    CHECK(cluster.pass(20s, {fencing}).empty());
    CHECK(cluster.pass(100s, {fencing, unknown}).empty());
    CHECK(cluster.pass(30s, {fenced("n3"), vm_down()}).empty());
    CHECK(cluster.pass(5min, {fenced("n3")}) == Texts{"n1 +node:n3"});
}

TEST_CASE("tracker: the time under a cause does not count, and the time before it does") {
    Cluster cluster;
    Problem hidden = path_down();
    hidden.grace = Duration::max();
    CHECK(cluster.pass(1h, {hidden}).empty());
    CHECK(cluster.pass(90s, {path_down()}).empty());
    CHECK(cluster.pass(1h, {hidden}).empty());
    CHECK(cluster.pass(25s, {path_down()}).empty());
    CHECK(cluster.pass(25s, {path_down()}) == Texts{"n1 +path:lan-a"});
}

TEST_CASE("tracker: the nodes keep their turns while a cause hides a due message") {
    Cluster cluster;
    Problem hidden = path_down();
    hidden.grace = Duration::max();
    CHECK(cluster.pass(125s, {path_down()}).empty());
    CHECK(cluster.pass(90s, {hidden}).empty());
    CHECK(cluster.pass(8s, {path_down()}) == Texts{"n1 +path:lan-a"});
    CHECK(cluster.pass(5min, {path_down()}).empty());
}

TEST_CASE("tracker: a failure is not over while its VM is down") {
    Cluster cluster;
    Problem paused = vm_down();
    paused.grace = 1h;
    cluster.pass(
        1s, {paused, {.key = "failed:web", .vm = "web", .is_failure = true, .is_notable = true}});
    CHECK(cluster.pass(2min, {paused}) == Texts{"n1 +failed:web"});
    CHECK(cluster.pass(2min) == Texts{"n1 -failed:web"});
}

TEST_CASE("tracker: a node that comes up repeats nothing, and its VM's start is awaited") {
    Cluster cluster{.up = {"n1", "n2"}};
    CHECK(cluster.pass(3min, {fenced("n3"), vm_down()}) == Texts{"n1 +down:web +node:n3"});
    const News told{.begun = {Tracked{.problem = vm_down()}}};
    cluster.trackers["n3"].delivered("mail", topics_of(told).front(), cluster.now - 1s);
    cluster.up.insert("n3");
    CHECK(cluster.pass(150s, {vm_down()}).empty());
    CHECK(cluster.pass(5min) == Texts{"n1 -down:web -node:n3"});
}

TEST_CASE("tracker: a problem that is over on one node only is told again") {
    Cluster cluster{.own = {{"n1", {path_down()}}, {"n2", {path_down()}}}};
    CHECK(cluster.pass(5min) == Texts{"n1 +path:lan-a"});
    cluster.own.erase("n1");
    CHECK(cluster.pass(10min) == Texts{"n1 -path:lan-a", "n2 +path:lan-a"});
}

TEST_CASE("tracker: a lost quorum ends after 30 s, and an end that fell into it is told once") {
    Cluster cluster;
    CHECK(cluster.pass(3min, {path_down()}) == Texts{"n1 +path:lan-a"});
    CHECK(cluster.pass(4min).empty());
    cluster.up = {"n1"};
    cluster.has_quorum = false;
    CHECK(cluster.pass(10min, {no_quorum("n1")}) == Texts{"n1 +node:n1"});
    const Problem halt{.key = halt_key, .is_failure = true, .is_urgent = true};
    CHECK(cluster.pass(1min, {no_quorum("n1"), halt}) == Texts{"n1 +halt:"});
    cluster.up = {"n1", "n2", "n3"};
    cluster.has_quorum = true;
    cluster.restart("n2");
    cluster.restart("n3");
    CHECK(cluster.pass(32s) == Texts{"n1 -node:n1 -path:lan-a"});
    CHECK(cluster.pass(1h).empty());
}

TEST_CASE("tracker: a node that crashes without a quorum ends that outage by its name") {
    Cluster cluster{.up = {"n1"}, .has_quorum = false};
    const Wall begin = cluster.now;
    CHECK(cluster.pass(1min, {no_quorum("n1")}).size() == 1);
    cluster.restart("n1");
    cluster.has_quorum = true;
    cluster.pass(1s, {unclean_boot("n1")});
    cluster.pass(1s);
    const Tracked told = cluster.trackers["n1"].due("mail", cluster.now + 1min).value().ended.at(0);
    CHECK(told.begin == begin);
    CHECK(told.problem.what == "n1 has no quorum");
    CHECK(told.problem.why == "1 of 3 votes");
    CHECK(told.problem.over == "n1 has a quorum again; n1 booted after a crash or a power cut");
}

TEST_CASE("tracker: a clock that is set back holds no message") {
    Cluster cluster;
    CHECK(cluster.pass(30s, {vm_down()}).empty());
    cluster.now -= 24h;
    CHECK(cluster.pass(1min, {vm_down()}).size() == 1);
}

TEST_CASE("tracker: two hundred VMs that stay down are one message") {
    std::vector<Problem> problems(200, vm_down());
    for (std::size_t i = 0; i < problems.size(); ++i) problems[i].key += std::to_string(i);
    CHECK(Cluster().pass(140s, problems).size() == 1);
}

}  // namespace inquest::notify::tracker_test

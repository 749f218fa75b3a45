// What all nodes tell of a bad night, from the cluster's history.
#include "heartbeat/incidents/account.hpp"

#include "heartbeat/incidents/past.hpp"
#include "heartbeat/incidents/vm_availability.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

namespace inquest::incidents::account_test {
namespace {

using namespace std::chrono_literals;
using Kind = HistoryNote::Kind;
using Texts = std::vector<std::string>;

constexpr Wall zero{1000h};

/// web has run on n2 from the start.
struct Night {
    VmHistory history;
    std::map<std::string, std::string> verdicts{{"n1", "alive"}, {"n2", "alive"}, {"n3", "alive"}};
    std::vector<HistoryNote> parts;
    VmMark web{1, "web", "running", zero};
    HistoryNote place{Kind::place, "1", "n2", "1"};

    Night() {
        survey(0s);
        for (const auto& one : verdicts) tell(one.first, "present", 1s);
    }

    void survey(Duration at, VmSurvey seen = {}) {
        seen.time = place.since = zero + at;
        seen.node = "n1";
        if (web.state == "running" || web.state.empty()) web.since = seen.time;
        seen.vms = {web};
        seen.notes.insert(seen.notes.end(), parts.begin(), parts.end());
        for (const auto& [node, verdict] : verdicts)
            seen.notes.push_back({Kind::verdict, node, verdict, "", seen.time});
        if (web.state == "running") seen.notes.push_back(place);
        history.record(seen);
    }

    void tell(const std::string& node, const char* state, Duration since) {
        history.record_own({Kind::presence, node, state, "", zero + since}, zero + since + 5s);
    }

    void run_web(Duration at, const char* node) {
        web.state = "running";
        place = {Kind::place, "1", node, "2"};
        survey(at);
    }

    /// n1 is the coordinator again, and finds that web does not run.
    void resume(Duration at) {
        web.state.clear();
        survey(at, {.watched = 1s, .follows_gap = true, .halted = {1}});
    }

    /// As a node tells it that has fetched the history.
    Texts headlines(const std::vector<Event>& own = {}) const {
        VmHistory fetched;
        fetched.merge(history.text());
        Texts all;
        for (const Incident& one : Account(fetched, zero + 1h).incidents(own))
            all.push_back(headline(one));
        return all;
    }

    /// "NODE FROM TO", in seconds.
    Texts outages() const {
        Texts all;
        const Wall now = zero + 1h;
        for (const Silence& one : longest_outages(Account(history, now).incidents({}), now))
            all.push_back(one.peer + " " + std::to_string((one.begin - zero) / 1s) + " " +
                          std::to_string((one.end.value_or(now) - zero) / 1s));
        return all;
    }

    VmAvailability availability() const {
        const auto all = shared_availability(history, {}, {}, zero + 1h);
        REQUIRE(all.size() == 1);
        return all.front();
    }
};

}  // namespace

TEST_CASE("account: a failover reads the same whatever a node has seen itself") {
    Night night;
    night.verdicts["n2"] = "lost";
    night.survey(100s);
    night.web = {1, "web", "node", zero + 99s};
    night.verdicts["n2"] = "fenced";
    const char* const fenced = "entry=fence-result node=n2 device=bmc result=done";
    night.survey(103s, {.notes = {{Kind::fence, "n2", "done", fenced, zero + 103s}}});
    night.run_web(109s, "n3");
    night.verdicts["n2"] = "alive";
    night.survey(220s);
    const Texts expected{
        "web was down for 10s; n2 was lost for 2m00s and fenced by bmc, and has recovered; web was "
        "reassigned to n3"};
    CHECK(night.headlines() == expected);
    const Event own{
        .time = zero + 500s, .observer = "n2", .peer = "n1", .kind = "verdict", .to = "lost"};
    CHECK(night.headlines({own}) == expected);

    night.tell("n2", "isolated", 500s);
    const Event alone{
        .time = zero + 500s, .observer = "n2", .peer = "n2", .kind = "verdict", .to = "isolated"};
    const Wall now = zero + 1h;
    CHECK(longest_outages(Account(night.history, now).incidents({alone}), now).size() == 1);
    CHECK(night.headlines({own}).back() == "n1 is lost");
    CHECK(Account(night.history, zero + 1h).absence("n2", zero + 1h, zero + 1h).has_value());
}

TEST_CASE("account: a cable and a switch are two incidents, and blame no sound node") {
    Night night;
    night.parts = {{Kind::part, "lan-a at port eth0 of n2", "down", "n2", zero + 100s}};
    night.survey(103s);
    night.parts.clear();
    night.survey(120s);
    night.parts = {{Kind::part, "the switch of lan-b (sw-b)", "down", "", zero + 160s}};
    night.survey(163s);
    night.verdicts["n3"] = "lost";
    night.survey(900s);
    night.verdicts.erase("n3");
    night.survey(960s);
    CHECK(night.headlines() == Texts{"lan-a at port eth0 of n2 was down for 20s",
                                     "the switch of lan-b (sw-b) is down",
                                     "n3 was lost for 1m00s, and was removed"});
    const auto all = Account(night.history, zero + 1h).incidents({});
    CHECK(all.at(0).nodes == Texts{"n2"});
    CHECK(all.at(1).nodes.empty());
    CHECK(Account(night.history, zero + 1h).incidents({}, zero + 1000s).size() == 1);
}

TEST_CASE("account: a power cut of all nodes is one incident, with the whole downtime") {
    Night night;
    night.tell("n1", "off", 94s);
    night.tell("n2", "off", 97s);
    night.tell("n3", "off", 100s);
    night.resume(160s);
    night.web = {1, "web", "start", zero + 160s};
    night.survey(220s);
    night.run_web(230s, "n2");
    CHECK(night.headlines() ==
          Texts{"web was down for up to 2m10s; the cluster was down for up to 1m00s: all nodes "
                "lost power or were reset"});
    CHECK(night.availability().causes.at("node").length / 1s == 130);
    CHECK(night.availability().causes.size() == 1);
    CHECK(night.history.gap_ends({}, zero + 1h).empty());
}

TEST_CASE("account: a power cut counts for a VM whose guarding the coordinator had not saved") {
    Night night;
    night.web = {1, "web", "unguarded", zero + 10s};
    night.survey(10s);
    const std::string saved = night.history.text();
    night.run_web(95s, "n2");
    const std::string of_others = night.history.text();
    night.history = VmHistory();
    night.history.merge(saved);
    for (const auto& one : night.verdicts) night.tell(one.first, "off", 100s);
    night.resume(160s);
    night.run_web(170s, "n2");
    night.history.merge(of_others);
    CHECK(night.availability().down / 1s == 70);
}

TEST_CASE("account: a VM that was stopped before a gap is not down in it") {
    Night night;
    night.web = {1, "web", "stopped", zero + 10s};
    night.survey(10s);
    for (const auto& one : night.verdicts) night.tell(one.first, "off", 100s);
    night.resume(900s);
    night.run_web(905s, "n2");
    CHECK(night.availability().down == 0s);
}

TEST_CASE("account: the downtime for a storage is a bound, since its end is reported late") {
    Night night;
    night.web = {1, "web", "storage", zero + 100s};
    night.survey(101s);
    night.run_web(154s, "n2");
    CHECK(night.headlines().at(0).starts_with("web was down for up to 54s"));
}

TEST_CASE("account: a part that returns while all nodes are off has only a bound") {
    Night night;
    night.parts = {{Kind::part, "the switch of lan-b (sw-b)", "down", "", zero + 50s}};
    night.survey(53s);
    night.parts.clear();
    for (const auto& one : night.verdicts) night.tell(one.first, "off", 100s);
    night.resume(160s);
    CHECK(night.headlines().at(0) ==
          "the switch of lan-b (sw-b) was down for up to 1m50s: nobody recorded its return");
}

TEST_CASE("account: a VM is down from the loss of its node, if the quorum ends after that") {
    Night night;
    night.verdicts["n2"] = "lost";
    night.survey(100s);
    night.tell("n2", "off", 97s);
    night.tell("n3", "off", 99s);
    night.tell("n1", "isolated", 105s);
    night.verdicts["n2"] = "alive";
    night.resume(160s);
    night.run_web(170s, "n2");
    CHECK(night.availability().down / 1s == 70);
}

TEST_CASE("account: without a quorum a VM is down only from its last sign of life") {
    Night night;
    night.tell("n1", "off", 95s);
    night.tell("n3", "off", 92s);
    night.tell("n2", "isolated", 100s);
    const std::string gap = "the cluster was without a quorum for up to 2m00s: n1 and n3 were off";
    SUBCASE("it has run all the time") {
        night.survey(220s, {.follows_gap = true});
        CHECK(night.headlines() == Texts{gap});
        CHECK(night.availability().causes.empty());
    }
    SUBCASE("its lease has ended") {
        night.history.record_own({Kind::last_seen, "1", "7", "", zero + 195s}, zero + 199s);
        night.resume(220s);
        night.run_web(229s, "n2");
        CHECK(night.headlines() == Texts{"web was down for up to 34s; " + gap});
        CHECK(night.availability().causes.at("quorum").length / 1s == 34);
    }
    SUBCASE("it was halted, and runs in the same epoch before the first survey") {
        night.survey(220s, {.follows_gap = true});
        night.history.record_own({Kind::last_seen, "1", "7", "", zero + 195s}, zero + 221s);
        CHECK(night.headlines() == Texts{"web was down for up to 25s; " + gap});
        CHECK(night.availability().causes.at("quorum").length / 1s == 25);
    }
    SUBCASE("a node boots just after the quorum has returned") {
        night.verdicts["n3"] = "unknown";
        night.survey(220s, {.follows_gap = true});
        night.verdicts["n3"] = "suspect";
        night.survey(221s);
        night.verdicts["n3"] = "alive";
        night.survey(223s);
        CHECK(night.headlines() == Texts{gap});
    }
    SUBCASE("it has started again before the first survey") {
        night.place.detail = "2";
        night.tell("n2", "off", 200s);
        night.survey(220s, {.follows_gap = true});
        CHECK(night.availability().causes.at("node").length / 1s == 20);
    }
}

TEST_CASE("account: a node is out from its last sign of life to its return, also across a gap") {
    Night night;
    night.verdicts["n4"] = "alive";
    night.survey(2s);
    night.tell("n4", "present", 2s);
    night.tell("n1", "isolated", 100s);
    night.tell("n4", "isolated", 100s);
    night.tell("n2", "off", 95s);
    night.tell("n4", "off", 170s);
    night.verdicts["n3"] = "unknown";
    night.survey(240s, {.follows_gap = true});
    for (const char* node : {"n1", "n2", "n4"}) night.tell(node, "present", 241s);
    night.verdicts["n3"] = "lost";
    night.survey(270s);
    CHECK(night.outages() == Texts{"n3 100 3600", "n2 100 241", "n4 170 241"});

    night.history.record_own({Kind::presence, "n3", "off", "", zero + 93s}, zero + 287s);
    night.verdicts["n3"] = "alive";
    night.survey(288s);
    night.tell("n3", "present", 289s);
    CHECK(night.outages() == Texts{"n3 100 288", "n2 100 241", "n4 170 241"});
    CHECK(night.headlines() == Texts{"the cluster was without a quorum for up to 2m20s: n2 and n3 "
                                     "were off, and later n4; n3 was lost for 3m08s"});
}

TEST_CASE("account: a node that misses the start after an orderly stop is lost only from then") {
    Night night;
    for (const auto& one : night.verdicts) night.tell(one.first, "left", 100s);
    night.verdicts["n3"] = "unknown";
    night.survey(900s, {.follows_gap = true});
    night.verdicts["n3"] = "lost";
    night.survey(930s);
    CHECK(night.outages() == Texts{"n3 930 3600"});
}

TEST_CASE("account: after recover-quorum the downtime counts from the loss of the quorum") {
    Night night;
    night.tell("n1", "isolated", 100s);
    night.tell("n1", "left", 400s);
    night.tell("n1", "left", 450s);
    night.verdicts = {{"n1", "alive"}};
    night.resume(500s);
    night.run_web(700s, "n1");
    CHECK(night.headlines() == Texts{"web was down for up to 10m00s; the cluster was without a "
                                     "quorum for up to 6m40s"});
}

TEST_CASE("account: a node that flaps displaces only older faults") {
    Night night;
    for (const auto& one : night.verdicts) night.tell(one.first, "left", 20s);
    night.survey(30s, {.follows_gap = true});
    night.web = {1, "web", "crash", zero + 100s};
    night.survey(101s);
    night.run_web(110s, "n2");
    for (Duration at = 200s; at < 3200s; at += 100s) {
        night.verdicts["n3"] = "suspect";
        night.survey(at);
        night.verdicts["n3"] = "alive";
        night.survey(at + 1s);
    }
    const std::string all = night.history.text();
    night.history = VmHistory(20);
    night.history.merge(all);
    CHECK(night.availability().wanted == 1h);
    CHECK(night.availability().down == 10s);
    CHECK(night.headlines() == Texts(10, "n3 was suspect for 1s, and has recovered"));

    // The node's own events tell what is older than the record of the VMs.
    for (int i = 0; i < 20; ++i) {
        night.web = {1, "web", i % 2 == 0 ? "stopped" : "running", zero + 3300s + i * 1s};
        night.survey(3300s + i * 1s);
    }
    const Event own{.time = zero + 3200s,
                    .kind = "downtime",
                    .to = "running",
                    .facts = "cause=crash down_ms=4000 exact=yes vm=web"};
    CHECK(night.headlines({own}) == Texts{"web was down for 4s; it crashed"});
}

TEST_CASE("account: a restart of all daemons is no incident") {
    Night night;
    for (const auto& one : night.verdicts) night.tell(one.first, "left", 100s);
    night.web.state.clear();
    night.survey(110s, {.follows_gap = true});
    night.web.state = "running";
    night.survey(112s);
    CHECK(night.headlines().empty());
    CHECK(night.availability().causes.empty());
}

}  // namespace inquest::incidents::account_test

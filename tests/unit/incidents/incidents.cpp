// Events of a night become incidents, each with one sentence.
#include "heartbeat/incidents/old_sentences.hpp"
#include "heartbeat/incidents/past.hpp"
#include "heartbeat/incidents/timeline.hpp"
#include "tests/unit/incidents/own_incidents.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::incidents::incidents_test {
namespace {

using namespace std::chrono_literals;

const Wall midnight = *parse_wall("2026-12-20T00:00:00Z");

Event verdict(Duration after, const std::string& peer, const std::string& to,
              const std::string& reason = "") {
    return {.time = midnight + after,
            .observer = "n1",
            .peer = peer,
            .kind = "verdict",
            .to = to,
            .reason = reason};
}

Event agreed(Duration after, const std::string& sentence, const std::string& facts = "") {
    return with_old_facts({.time = midnight + after,
                           .observer = "n1",
                           .kind = "agreed",
                           .to = "accepted",
                           .reason = sentence,
                           .facts = facts});
}

Event lan_a(Duration after, const std::string& peer, const std::string& to) {
    return {.time = midnight + after,
            .peer = peer,
            .kind = "path",
            .path = "lan-a",
            .to = to,
            .facts = "fate=sw-a"};
}

std::vector<std::string> headlines(const std::vector<Event>& events) {
    std::vector<std::string> all;
    for (const Incident& incident : own_incidents(events)) all.push_back(headline(incident));
    return all;
}

}  // namespace

TEST_SUITE("incidents") {
    TEST_CASE("what is told of a night") {
        struct Row {
            const char* name;
            std::vector<Event> events;
            std::vector<std::string> expect;
        };
        const Row rows[] = {
            {"all is well", {verdict(0s, "n2", "alive")}, {}},
            {"a node is lost and comes back",
             {verdict(0s, "n3", "suspect"), verdict(1s, "n3", "lost", "nobody hears it"),
              verdict(3s, "n3", "fenced"), verdict(42s, "n3", "alive")},
             {"n3 was lost for 42s and fenced, and has recovered"}},
            {"it is still lost", {verdict(0s, "n3", "lost")}, {"n3 is lost"}},
            {"it is off, and known to be",
             {verdict(0s, "n3", "lost"), verdict(3s, "n3", "fenced")},
             {"n3 was lost, and is fenced"}},
            {"it is removed instead",
             {verdict(0s, "n3", "lost"), agreed(60s, "removed n3")},
             {"n3 was lost for 1m00s, and was removed"}},
            {"a switch makes two nodes degraded",
             {verdict(0s, "n2", "degraded", "lan-a is down (sw-a)"),
              verdict(1s, "n3", "degraded", "sw-a"), verdict(180s, "n2", "alive"),
              verdict(187s, "n3", "alive")},
             {"n2 and n3 were degraded for 3m07s: lan-a is down (sw-a)"}},
            {"beats that were late for a moment are none",
             {verdict(0s, "n2", "degraded"), verdict(1s, "n2", "alive")},
             {}},
            {"what breaks out again within a minute is the same",
             {verdict(0s, "n2", "lost"), verdict(10s, "n2", "alive"), verdict(50s, "n2", "lost"),
              verdict(60s, "n2", "alive")},
             {"n2 was lost 2 times, for 20s in all, and has recovered"}},
            {"later it is another one",
             {verdict(0s, "n2", "lost"), verdict(10s, "n2", "alive"), verdict(90s, "n2", "lost")},
             {"n2 was lost for 10s, and has recovered", "n2 is lost"}},
            {"a dead switch and then a dead node are two incidents",
             {verdict(0s, "n2", "degraded", "beats are late on lan-a at n1"),
              verdict(0s, "n3", "degraded"), lan_a(1s, "n2", "silent"), lan_a(1s, "n3", "silent"),
              lan_a(19s, "n2", "fresh"), lan_a(19s, "n3", "fresh"), verdict(20s, "n2", "alive"),
              verdict(20s, "n3", "alive"), verdict(39s, "n3", "degraded"),
              verdict(40s, "n3", "lost"),
              agreed(44s, "bmc has switched n3 off, confirmed by n1",
                     "index=9 fenced=n3 device=bmc result=done"),
              verdict(44s, "n3", "fenced"), agreed(45s, "web belongs to n1, epoch 2"),
              agreed(45s, "db belongs to n2, epoch 2"), verdict(70s, "n3", "alive")},
             {"n2 and n3 were degraded for 20s: no heartbeats on lan-a (sw-a)",
              "n3 was lost for 30s and fenced by bmc, and has recovered; web was "
              "reassigned to n1, db to n2"}},
            {"faults that overlap keep their own durations",
             {verdict(0s, "n2", "degraded"), lan_a(1s, "n2", "silent"), verdict(20s, "n3", "lost"),
              verdict(30s, "n3", "alive"), lan_a(49s, "n2", "fresh"), verdict(50s, "n2", "alive")},
             {"n3 was lost for 10s; n2 was degraded for 50s: no heartbeats on lan-a (sw-a)"}},
            {"a node that is back is not called lost while another fault goes on",
             {verdict(0s, "n2", "degraded"), verdict(20s, "n3", "lost"),
              verdict(30s, "n3", "alive")},
             {"n2 is degraded; n3 was lost for 10s"}},
            {"VMs that are started or moved meanwhile are no failovers",
             {agreed(0s, "web is now guarded, running on n3"), verdict(1s, "n3", "lost"),
              agreed(40s, "n3 has self-fenced: condemned for 36s"), verdict(40s, "n3", "fenced"),
              agreed(41s, "web belongs to n1, epoch 2"), agreed(50s, "db is requested to run"),
              agreed(50s, "db belongs to n2, epoch 1"),
              agreed(60s, "n1 has released mail: it no longer runs there"),
              agreed(60s, "mail belongs to n2, epoch 4")},
             {"n3 was lost, and is fenced by its watchdog; web was reassigned to n1"}},
            {"a co-owner inherits the VM of a fenced node",
             {agreed(0s, "101 is migrating from n3 to n2: the task qmigrate of root@pam"),
              verdict(1s, "n3", "lost"), agreed(40s, "n3 has self-fenced: condemned for 36s"),
              verdict(40s, "n3", "fenced")},
             {"n3 was lost, and is fenced by its watchdog; 101 was reassigned to n2"}},
            {"late heartbeats of several nodes in turn are one incident",
             {verdict(0s, "n2", "degraded"), verdict(1s, "n2", "alive"),
              verdict(5s, "n3", "degraded"), verdict(6s, "n3", "alive")},
             {"n2 was degraded for 1s; n3 was degraded for 1s"}},
            {"a node that leaves in good order is no incident",
             {verdict(0s, "n2", "left"), verdict(60s, "n2", "alive")},
             {}},
        };
        for (const Row& row : rows) {
            CAPTURE(row.name);
            CHECK(headlines(row.events) == row.expect);
        }
    }

    TEST_CASE("an incident has all events that happened meanwhile, and a name by its begin") {
        const auto all = own_incidents({agreed(0s, "armed"), agreed(58s, "n4 joined"),
                                        verdict(60s, "n3", "lost"), agreed(61s, "condemned n3"),
                                        verdict(90s, "n3", "alive"), agreed(200s, "disarmed")});
        REQUIRE(all.size() == 1);
        CHECK(id_of(all[0]) == "20261220-000100");
        CHECK(all[0].first == 1);
        CHECK(all[0].events == 4);
        CHECK(to_json(all[0]) ==
              R"({"id":"20261220-000100","begin":"2026-12-20T00:01:00.000000Z",)"
              R"("end":"2026-12-20T00:01:30.000000Z","nodes":["n3"],"worst":"lost",)"
              R"("headline":"n3 was lost for 30s, and has recovered","events":4,"downtime":[]})");
    }

    TEST_CASE("a lossy cable stays in the headline beside a longer fault") {
        std::vector<Event> events{verdict(0s, "n3", "lost")};
        for (Duration at = 1s; at < 30s; at += 1s) {
            events.push_back(verdict(at, "n2", "degraded"));
            events.emplace_back(lan_a(at + 100ms, "n2", "fresh")).from = "late";
            events.push_back(verdict(at + 100ms, "n2", "alive"));
        }
        events.push_back(verdict(40s, "n3", "alive"));
        CHECK(headlines(events).at(0) ==
              "n3 was lost for 40s, and has recovered; lan-a (sw-a) kept losing heartbeats");
    }

    TEST_CASE("faults that begin in one second are one incident") {
        const auto all =
            own_incidents({verdict(0ms, "n2", "suspect"), verdict(200ms, "n2", "alive"),
                           verdict(700ms, "n3", "lost")});
        REQUIRE(all.size() == 1);
        CHECK(all[0].worst == "lost");
    }

    TEST_CASE("an incident is found by the id that 0.3 gave it") {
        const std::vector<Event> events{verdict(0s, "n2", "degraded"), verdict(1s, "n2", "alive"),
                                        verdict(120s, "n2", "degraded"),
                                        verdict(121s, "n2", "alive"), verdict(170s, "n3", "lost")};
        for (const char* id : {"20261220-000200", "20261220-000250", ""})
            CHECK(id_of(find_incident(own_incidents(events), events, id).value()) ==
                  "20261220-000250");
        for (const char* id :
             {"20261220-000000", "20261220-000130", "20261220-99", "yesterday-night"})
            CHECK_FALSE(find_incident(own_incidents(events), events, id).has_value());
    }

    TEST_CASE("an id finds its incident after the begin has moved") {
        const auto all = own_incidents({verdict(100s, "n2", "lost"), verdict(400s, "n2", "alive"),
                                        verdict(410s, "n3", "lost"), verdict(420s, "n3", "alive")});
        const auto found = [&](const char* id) {
            const auto one = find_incident(all, {}, id);
            return one ? id_of(*one) : "";
        };
        CHECK(found("20261220-000139") == "20261220-000140");
        CHECK(found("20261220-000500") == "20261220-000140");
        CHECK(found("20261220-000639") == "20261220-000650");
        CHECK(found("20261220-000900").empty());
    }

    TEST_CASE("a path that never came back is not blamed for later faults") {
        for (const Event& end : {verdict(9s, "n2", "alive"), agreed(9s, "removed n2")}) {
            const auto all = headlines({verdict(0s, "n2", "degraded"), lan_a(1s, "n2", "silent"),
                                        end, verdict(200s, "n2", "degraded")});
            REQUIRE(all.size() == 2);
            CHECK(all[1] == "n2 is degraded");
        }
    }

    TEST_CASE("what happened to wires and machines, for the simulator") {
        const auto path = [](Duration after, const std::string& peer, const std::string& name,
                             const std::string& from, const std::string& to,
                             const std::string& reason = "") {
            return with_old_facts({.time = midnight + after,
                                   .observer = "n1",
                                   .peer = peer,
                                   .kind = "path",
                                   .path = name,
                                   .from = from,
                                   .to = to,
                                   .reason = reason});
        };
        const std::string silent = "last beat 400ms ago, limit 400ms";
        const Event boot{.time = midnight + 70s,
                         .observer = "n1",
                         .peer = "n3",
                         .kind = "member",
                         .from = "1.1",
                         .to = "2.1"};
        struct Row {
            const char* name;
            std::vector<Event> events;
            std::string expect;
        };
        const Row rows[] = {
            {"a machine loses its power and boots",
             {path(0s, "n2", "lan", "blind", "fresh"),
              path(10s, "n3", "lan", "late", "silent", silent), verdict(10s, "n3", "lost"), boot,
              path(70s, "n3", "lan", "silent", "fresh"), verdict(71s, "n3", "alive")},
             "10000ms    power-off n3\n70400ms    start n3\n130400ms   end\n"},
            {"a cable is out, and in again",
             {path(0s, "n2", "lan", "blind", "fresh"),
              path(10s, "n3", "lan", "late", "silent", silent), verdict(10s, "n3", "degraded"),
              path(20s, "n3", "lan", "silent", "fresh"), verdict(20s, "n3", "alive")},
             "10000ms    cut n3 -> n1 lan\n20400ms    heal n3 -> n1 lan\n80400ms    end\n"},
            {"a path is dead for all",
             {path(10s, "n2", "lan", "late", "silent", silent),
              path(10s, "n3", "lan", "late", "silent", silent), verdict(10s, "n3", "degraded"),
              path(20s, "n2", "lan", "silent", "fresh"), path(20s, "n3", "lan", "silent", "fresh"),
              verdict(20s, "n3", "alive")},
             "10000ms    cut all <-> all lan\n20400ms    heal all <-> all lan\n80400ms    end\n"},
            {"a link of its own is down",
             {path(10s, "n2", "lan", "fresh", "blind", "eth0: no carrier"),
              path(10s, "n3", "lan", "fresh", "blind", "eth0: no carrier"),
              verdict(10s, "n3", "degraded"), path(15s, "n3", "lan", "blind", "fresh"),
              verdict(15s, "n3", "alive")},
             "10000ms    unplug n1 lan\n15000ms    plug n1 lan\n75000ms    end\n"},
        };
        for (const Row& row : rows) {
            CAPTURE(row.name);
            const auto all = own_incidents(row.events);
            REQUIRE(all.size() == 1);
            std::string text = timeline_of(all[0], row.events);
            text.erase(0, text.rfind(".\n") + 2);  // the headline, as a comment
            CHECK(text == row.expect);
        }
    }

    TEST_CASE("a look back finds how close a failover was, and what stood in its way") {
        const auto path = [](Duration after, const char* name, const char* to) {
            return with_old_facts(
                {.time = midnight + after,
                 .observer = "n1",
                 .peer = "n3",
                 .kind = "path",
                 .path = name,
                 .to = to,
                 .reason = std::string(to) == "silent" ? "last beat 1s ago, limit 1s" : ""});
        };
        const auto fence = [](Duration after, const char* to) {
            return Event{.time = midnight + after, .peer = "n3", .kind = "fencing", .to = to};
        };
        const Past past = look_back(
            {path(0s, "lan", "fresh"), path(0s, "ib", "fresh"), path(10s, "lan", "silent"),
             path(12s, "ib", "silent"), path(14s, "ib", "fresh"), path(19s, "lan", "fresh"),
             fence(20s, "unfenceable"), fence(50s, "ready"),
             Event{.time = midnight + 60s, .peer = "n3", .kind = "would-have-failed-over"}},
            midnight + 100s);
        REQUIRE(past.paths.size() == 2);
        CHECK(past.paths[1].path == "lan");
        CHECK(past.paths[1].share == doctest::Approx(0.9));
        CHECK(past.paths[1].longest == 10s);
        REQUIRE(past.gaps.size() == 1);
        CHECK(past.gaps[0].length == 30s);
        CHECK(past.failovers.size() == 1);
    }

    TEST_CASE("a silence in which the path was blind for a moment counts once") {
        Event again = lan_a(61s, "n2", "silent");
        again.from = "blind";
        again.facts = "silent_us=61000000";
        const Past past = look_back({lan_a(0s, "n2", "silent"), verdict(1s, "n2", "suspect"),
                                     lan_a(60s, "n2", "blind"), again, lan_a(70s, "n2", "fresh")},
                                    midnight + 100s);
        CHECK(past.paths.at(0).silences == 1);
        CHECK(past.paths.at(0).silent == 70s);
    }

    TEST_CASE("a node that was fenced is no near miss, and one that has left has no outage") {
        const auto all = own_incidents({verdict(0s, "n2", "lost"), verdict(9s, "n2", "fenced"),
                                        verdict(29s, "n2", "alive"), verdict(39s, "n2", "left"),
                                        verdict(51s, "n2", "alive"), verdict(60s, "n2", "suspect"),
                                        verdict(63s, "n2", "alive")});
        const auto outages = longest_outages(all, midnight + 100s);
        REQUIRE(outages.size() == 2);
        CHECK(outages[0].was_fenced);
        CHECK_FALSE(outages[1].was_fenced);
        CHECK(outages[1].length({}) == 3s);
        CHECK(longest_outages(all, midnight + 100s, midnight + 30s).size() == 1);
    }

    TEST_CASE("an event is read from what inquestd tells, and nothing from anything else") {
        const auto event = parse_event(
            R"({"time":"2026-12-20T00:00:01Z","observer":"n1","peer":"n3","event":"verdict",)"
            R"("from":"alive","to":"lost","reason":"why","path":"","facts":"a=b"})");
        REQUIRE(event.has_value());
        CHECK(event->time == midnight + 1s);
        CHECK(event->peer == "n3");
        CHECK(event->to == "lost");
        CHECK(event->facts == "a=b");
        for (const char* wrong : {"", "[]", "{", R"({"time":7})", R"({"end":true})"}) {
            CAPTURE(wrong);
            CHECK_FALSE(parse_event(wrong).has_value());
        }
    }
}

TEST_CASE("incidents: the wait for an invited node is no silence") {
    Event unheard = lan_a(0s, "n3", "silent");
    unheard.from = "blind";
    CHECK(silences_of({unheard}).empty());
    CHECK(silences_of({unheard, lan_a(90s, "n3", "fresh"), verdict(90s, "n3", "alive")}).empty());
    CHECK(silences_of({unheard, verdict(90s, "n3", "degraded")}).at(0).begin == midnight + 90s);
    CHECK(silences_of({unheard, verdict(10s, "n3", "lost")}).at(0).begin == midnight);
    CHECK(silences_of({verdict(0s, "n3", "alive"), unheard}).size() == 1);
}

TEST_CASE("incidents: a silence begins with the last beat, in whatever unit its age is written") {
    const auto age = [](const std::string& written) {
        const Event event{.time = midnight,
                          .kind = "path",
                          .to = "silent",
                          .reason = "last beat " + written + " ago, limit 1s"};
        return midnight - silences_of({with_old_facts(event)}).at(0).begin;
    };
    CHECK(age("400ms") == 400ms);
    CHECK(age("2.5s") == 2500ms);
    CHECK(age("1m05s") == 65s);
    CHECK(age("2h01m") == 121min);
    CHECK(age("1e99s") == 0s);
}

TEST_CASE("incidents: among thousands, each has its own events and downtime") {
    constexpr std::size_t hours = 2000;
    const auto downtime = [](Duration after, const std::string& cause) {
        return Event{.time = midnight + after,
                     .peer = "n3",
                     .kind = "downtime",
                     .to = "running",
                     .facts = "cause=" + cause + " down_ms=9000 vm=web"};
    };
    std::vector<Event> events;
    for (Duration hour{}; hour < std::chrono::hours(hours); hour += 1h)
        events.insert(events.end(),
                      {lan_a(hour, "n3", "silent"), verdict(hour + 1s, "n3", "lost"),
                       downtime(hour + 9s, "node"), lan_a(hour + 20s, "n3", "fresh"),
                       verdict(hour + 20s, "n3", "alive"), downtime(hour + 30min, "crash")});
    const std::vector<Incident> all = own_incidents(events);
    REQUIRE(all.size() == 2 * hours);
    for (std::size_t i = 0; i < all.size(); ++i) {
        const bool is_loss = i % 2 == 0;
        REQUIRE(all[i].downtimes.size() == 1);
        REQUIRE(all[i].downtimes[0].cause == (is_loss ? "node" : "crash"));
        REQUIRE(all[i].first == i / 2 * 6 + (is_loss ? 0 : 5));
        REQUIRE(all[i].events == (is_loss ? 5 : 1));
    }
    CHECK(silences_of(events).size() == hours);
}

}  // namespace inquest::incidents::incidents_test

// `inquest status` names each fault once, and the screens fit a terminal of 80 columns.
#include "heartbeat/cli/text/health_text.hpp"

#include "heartbeat/cli/text/codes_text.hpp"
#include "heartbeat/cli/text/event_text.hpp"
#include "heartbeat/cli/text/nodes_text.hpp"
#include "heartbeat/cli/text/paths_text.hpp"
#include "heartbeat/cli/text/shared_advice.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "tests/unit/cli/drawn.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

namespace inquest::cli::health_text_test {
namespace {

const Screen terminal{.width = 80};
const std::string dead_switch = "lan-a is down (sw-a)";
const std::string dead_cable = "n3 is disconnected on lan-b";

struct Peer {
    std::string verdict;
    std::string reason = "";
};

/// As n1 reports it; the peers are n2, n3 and so on.
Json status(const std::vector<Peer>& peers, const std::vector<std::string>& faults) {
    Json reply = Json::parse(R"({"time":"2026-11-22T10:00:00Z","cluster":"lab","node":"n1",
        "quorate":true,"armed":true,"fence":[{}],"ledger":true,"coordinator":"n2","peers":[]})");
    reply.update({{"level", 4}, {"lease_remaining_ms", 29000}, {"voters", peers.size() + 1}});
    reply["matrix"]["faults"] = faults;
    for (const std::string& fault : faults)
        reply["matrix"]["path_faults"].push_back(
            {{"path", fault == dead_switch ? "lan-a" : "lan-b"}, {"what", fault}});
    for (const Peer& peer : peers) {
        Json one = Json::parse(R"({"votes":true,"since":"2026-11-22T09:59:48Z","paths":[
            {"name":"lan-a","state":"silent"},{"name":"lan-b","state":"fresh"}]})");
        one["name"] = "n" + std::to_string(reply["peers"].size() + 2);
        one["verdict"] = peer.verdict;
        one["reason"] = peer.reason;
        reply["peers"].push_back(one);
    }
    return reply;
}

bool shows(const Json& reply, const std::string& part) {
    return drawn::status_text(terminal, reply).find(part) != std::string::npos;
}

TEST_SUITE("cli health text") {
    TEST_CASE("a healthy cluster is one line") {
        CHECK(health_text(terminal, drawn::assessed(status({{"alive"}}, {})).list) ==
              "Health: OK.\n");
    }

    TEST_CASE("the same advice for several nodes is given once") {
        const auto lacks = [](const std::string& node, const char* what) {
            return api::Item{{.node = node, .what = node + " lacks " + what}};
        };
        const auto shared = shared_advice(
            {lacks("n1", "NTP"), lacks("n2", "kdump"), lacks("n2", "NTP"), lacks("n3", "NTP")});
        REQUIRE(shared.size() == 2);
        CHECK(shared[0].what == "n1 lacks NTP (the same on n2 and n3)");
        CHECK(shared[1].what == "n2 lacks kdump");
    }

    TEST_CASE("the whole list has the problems, the advice and every mute") {
        const api::Mute mute{"vm-paused", "", "alice", "2027-01-08T10:00:00Z"};
        const api::Item failed{
            {.subject = "n3",
             .what = "n3 failed",
             .cause = "bmc-n3 timed out",
             .remedy =
                 "Boot n3. Or switch it off by hand, and only then run `inquest confirm-off n3`.",
             .impact = "web is down.",
             .severity = api::Severity::critical,
             .code = "node-failed",
             .since = "2027-01-01T10:00:00Z"},
            {{.what = "the quorum has no reserve"}}};
        const api::Item left{{.subject = "n4",
                              .what = "n4 has left",
                              .cause = "has left",
                              .severity = api::Severity::advice,
                              .code = "node-stopped"}};
        const api::Item paused{{.subject = "my db",
                                .what = "my db is paused",
                                .severity = api::Severity::warning,
                                .code = "vm-paused"},
                               {},
                               mute};
        const api::Health list{.time = "2027-01-01T10:00:12.5Z",
                               .state = api::Severity::critical,
                               .findings = {failed},
                               .advice = {left},
                               .muted = {paused},
                               .mutes = {mute, {"path-down", "lan-a", "bob", mute.until}}};
        CHECK(health_text(terminal, list) ==
              R"(Health: CRITICAL (1 problem, 1 piece of advice, 1 muted).

critical  node-failed n3
          n3 failed
          web is down.
  since   2027-01-01T10:00:00Z (12s ago)
  cause   bmc-n3 timed out
  effects the quorum has no reserve
  remedy  Boot n3. Or switch it off by hand, and only then run
          `inquest confirm-off n3`.

advice    node-stopped n4
          n4 has left

muted     vm-paused 'my db'
          my db is paused
  muted   by alice until 2027-01-08T10:00:00Z; then warning again

Mutes without an item:
  path-down lan-a, by bob until 2027-01-08T10:00:00Z
)");
    }

    TEST_CASE("status leads with the failover, and 60 VMs fit 80 columns") {
        Json reply = status({{"alive"}, {"alive"}, {"lost"}}, {});
        reply["peers"][2]["self_fence_left_ms"] = 19000;
        for (int i = 0; i < 60; ++i)
            reply["vms"].push_back({{"name", std::to_string(100 + i)},
                                    {"guest_name", "web"},
                                    {"owner", "n" + std::to_string(1 + i % 4)},
                                    {"state", i % 4 == 0   ? "failed"
                                              : i % 4 == 3 ? "unknown"
                                                           : "running"}});
        CHECK(shows(reply, "health`.\n  critical  103 (web), 107 (web), "));
        CHECK(shows(reply, " more\n\nnode "));
        CHECK(shows(reply, "this node\n    failed: 100 (web), 104 (web), "));
        for (int i = 100; i < 160; ++i) CHECK(shows(reply, std::to_string(i) + " (web)"));
        std::istringstream lines(drawn::status_text(terminal, reply));
        CHECK(std::ranges::count(lines.str(), '\n') <= 34);
        for (std::string one; std::getline(lines, one);) CHECK(columns(one) <= 80);
    }

    TEST_CASE("a node without quorum calls no other node healthy") {
        Json reply = status({{"suspect"}}, {});
        reply["quorate"] = false;
        CHECK(shows(reply, "n1    critical  this node\nn2    ?  "));
    }

    TEST_CASE("an item that hides the whole list cannot be muted") {
        const Json all = codes_json();
        std::vector<std::string> refused;
        for (const Json& row : all["codes"]) {
            if (!flag_of(row, "can_be_muted")) refused.push_back(text_of(row, "code"));
        }
        CHECK(refused == std::vector<std::string>{"node-removed", "no-quorum", "daemon-silent"});
    }

    TEST_CASE("a dead switch is named once, and all nodes count as up") {
        const Peer degraded{"degraded", dead_switch};
        CHECK(drawn::status_text(terminal, status({degraded, degraded}, {dead_switch})) ==
              "Health: WARNING (1 problem). See `inquest health`.\n"
              "  warning   the path lan-a is down (sw-a)\n"
              "\n"
              "node  health   verdict    for  paths\n"
              "n1    warning  this node\n"
              "n2    warning  degraded   12s  1/2 fresh, lan-a silent\n"
              "n3    warning  degraded   12s  1/2 fresh, lan-a silent\n"
              "\n"
              "Cluster lab seen from n1: quorate, armed, coordinator n2.\n"
              "All 3 nodes are up.\n");
    }

    TEST_CASE("the faults come first, then the count of nodes") {
        struct Row {
            std::vector<Peer> peers;
            std::vector<std::string> faults;
            std::string fault;
            std::string count;
        };
        const Peer alive{"alive"};
        const Peer suspect{"suspect"};
        const Row rows[] = {
            {{}, {}, "Health: OK.", "1 node is up."},
            {{alive}, {}, "Health: OK.", "Both nodes are up."},
            {{alive, alive}, {}, "Health: OK.", "All 3 nodes are up."},
            {{alive, {"lost"}}, {}, "n3 is lost", "2 of 3 nodes are up."},
            {{alive, {"left"}}, {}, "n3 has left", "2 of 3 nodes are up."},
            {{suspect, suspect}, {}, "n2 is suspect", "1 of 3 nodes is up."},
            {{alive, {"degraded", "storage errors"}}, {}, "n3 is degraded", "All 3 nodes are up."},
            {{{"degraded", dead_switch}, {"lost"}}, {dead_switch}, dead_switch, "2 of 3 nodes"},
            {{alive, {"degraded", dead_cable}}, {dead_switch, dead_cable}, dead_cable, "All 3"},
        };
        for (const Row& row : rows) {
            const std::string text = drawn::status_text(terminal, status(row.peers, row.faults));
            CAPTURE(text);
            CHECK(text.find(row.fault) < text.find("\nnode "));
            CHECK(text.find(row.count) != std::string::npos);
        }
    }

    TEST_CASE("an invited node is not counted") {
        Json reply = status({{"alive"}, {"unknown"}}, {});
        reply["peers"][1]["standing"] = "invited";
        CHECK(shows(reply, "n3 has not joined"));
        CHECK(shows(reply, "Both nodes are up."));
    }

    TEST_CASE("a peer keeps the part of its reason that is its own") {
        const Json reply = status({}, {dead_switch, dead_cable});
        const auto own = [&](const std::string& reason) {
            return own_reason(drawn::status(reply), {.reason = reason});
        };
        CHECK(own("") == "");
        CHECK(own(dead_switch + "; storage errors") == "storage errors");
        CHECK(own("storage errors; " + dead_switch) == "storage errors");
        CHECK(own(dead_cable + "2") == dead_cable + "2");
    }

    TEST_CASE("a long reason goes below its row") {
        const std::string reason = "2 of 3 voters report it silent, last beat 12s ago";
        CHECK(shows(status({{"lost", reason}}, {}), "lan-a silent\n    " + reason + "\n"));
    }

    TEST_CASE("a node that is silent on every path has no worst one") {
        Json reply = status({{"lost"}}, {});
        reply["peers"][0]["paths"][1]["state"] = "silent";
        CHECK(shows(reply, "0/2 fresh, all silent\n"));
    }

    TEST_CASE("paths fits a narrow terminal, and names a local fault once") {
        const Json reply = Json::parse(R"({"paths":[{"name":"lan-a","kind":"udp","fate":"sw-a",
            "local":{"address":"192.0.2.1","interface":"eth0","port":7740,"reason":"no carrier"},
            "peers":[{"name":"n2","address":"192.0.2.2","state":"blind","reason":"no carrier",
            "age_ms":4400,"loss":0,"flaps":0,"bus":{"up":false},
            "quality":{"rtt_p50_us":180,"rtt_p99_us":310}}]}]})");
        CHECK(paths_text(terminal, drawn::paths(reply)) ==
              "lan-a  udp over sw-a, here 192.0.2.1 port 7740 on eth0\n"
              "  BROKEN HERE: no carrier\n"
              "  peer  address    state  last beat  loss   flaps\n"
              "  n2    192.0.2.2  blind  4.4s       0.0 %  0\n"
              "  peer  rtt p50/p99   jitter  loss p50/p99  bus\n"
              "  n2    0.18/0.31 ms  -       -             down\n");
    }

    TEST_CASE("a long kind of event does not shift the later columns") {
        const Json event = Json::parse(R"({"time":"2026-11-22T09:59:57.150000Z","observer":"n1",
            "peer":"n1","event":"configuration","to":"followed","reason":"n2 added"})");
        CHECK(event_text(Screen{.width = 120}, event) ==
              "2026-11-22T09:59:57.150000Z  n1      configuration  n1       followed              "
              "  n2 added\n");
    }

    TEST_CASE("an event fits a narrow terminal, and the parts of a VM's XML are left out") {
        Json event = Json::parse(R"({"time":"2026-11-22T09:59:57.150000Z","observer":"n1",
            "peer":"n3","event":"verdict","from":"suspect","to":"lost","reason":"no heartbeat"})");
        CHECK(event_text(terminal, event) ==
              "2026-11-22T09:59:57.150000Z  n1 verdict n3 suspect -> lost\n    no heartbeat\n");
        event.merge_patch(
            Json::parse(R"({"event":"agreed","to":"accepted","reason":"took bytes 0 to 900"})"));
        CHECK(event_text(terminal, event) == "");
    }
}

}  // namespace
TEST_CASE("join and arm warn of a path that is getting worse") {
    const Json reply = Json::parse(R"({"node":"n1","quorate":true,"path_warnings":[
        {"paths":["lan-a"],"what":"eth0 runs at 100 Mb/s","remedy":"check it"}]})");
    CHECK(warnings_text(Screen{}, drawn::status(reply)) ==
          "Warning: a link of lan-a is unreliable: on n1, eth0 runs at 100 Mb/s. Check it.\n");
}

}  // namespace inquest::cli::health_text_test

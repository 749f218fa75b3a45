// `inquest status` names each fault once, and the screens fit a terminal of 80 columns.
#include "heartbeat/cli/text/health_text.hpp"

#include "heartbeat/cli/text/event_text.hpp"
#include "heartbeat/cli/text/paths_text.hpp"
#include "heartbeat/cli/text/status_text.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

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
    reply["matrix"]["faults"] = faults;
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

TEST_SUITE("cli health text") {
    TEST_CASE("a dead switch is named once, and all nodes count as up") {
        const Peer degraded{"degraded", dead_switch};
        CHECK(status_text(terminal, status({degraded, degraded}, {dead_switch})) ==
              "Cluster lab seen from n1: quorate, armed, coordinator n2.\n"
              "lan-a is down (sw-a); all 3 nodes are up.\n"
              "\n"
              "peer  verdict   for  paths\n"
              "n2    degraded  12s  1/2 fresh, lan-a silent\n"
              "n3    degraded  12s  1/2 fresh, lan-a silent\n");
    }

    TEST_CASE("the faults come first, then the count of nodes") {
        struct Row {
            std::vector<Peer> peers;
            std::vector<std::string> faults;
            std::string expect;
        };
        const Peer alive{"alive"};
        const Peer suspect{"suspect"};
        const Row rows[] = {
            {{}, {}, "1 node is up.\n"},
            {{alive}, {}, "Both nodes are up.\n"},
            {{alive, alive}, {}, "All 3 nodes are up.\n"},
            {{alive, {"lost"}}, {}, "n3 is lost; 2 of 3 nodes are up.\n"},
            {{alive, {"left"}}, {}, "n3 has left; 2 of 3 nodes are up.\n"},
            {{suspect, suspect}, {}, "n2 and n3 are suspect; 1 of 3 nodes is up.\n"},
            {{suspect, suspect, suspect, suspect},
             {},
             "4 nodes are suspect; 1 of 5 nodes is up.\n"},
            {{alive, {"degraded", "storage errors"}}, {}, "n3 is degraded; all 3 nodes are up.\n"},
            {{{"degraded", dead_switch}, {"lost"}},
             {dead_switch},
             "n3 is lost; lan-a is down (sw-a); 2 of 3 nodes are up.\n"},
            {{{"degraded", dead_switch}, {"degraded", dead_switch + "; " + dead_cable}},
             {dead_switch, dead_cable},
             "2 network faults; all 3 nodes are up.\n"
             "  - lan-a is down (sw-a)\n"
             "  - n3 is disconnected on lan-b\n"},
        };
        for (const Row& row : rows)
            CHECK(health_text(terminal, status(row.peers, row.faults)) == row.expect);
    }

    TEST_CASE("an invited node is not counted") {
        Json reply = status({{"alive"}, {"unknown"}}, {});
        reply["peers"][1]["standing"] = "invited";
        CHECK(health_text(terminal, reply) == "n3 is invited; both nodes are up.\n");
    }

    TEST_CASE("a peer keeps the part of its reason that is its own") {
        const Json reply = status({}, {dead_switch, dead_cable});
        const auto own = [&](const std::string& reason) {
            return own_reason(reply, Json{{"reason", reason}});
        };
        CHECK(own("") == "");
        CHECK(own(dead_switch + "; storage errors") == "storage errors");
        CHECK(own("storage errors; " + dead_switch) == "storage errors");
        CHECK(own(dead_cable + "2") == dead_cable + "2");
    }

    TEST_CASE("a long reason goes below its row") {
        const std::string reason = "2 of 3 voters report it silent, last beat 12s ago";
        CHECK(status_text(terminal, status({{"lost", reason}}, {}))
                  .ends_with("lan-a silent\n    " + reason + "\n"));
    }

    TEST_CASE("a node that is silent on every path has no worst one") {
        Json reply = status({{"lost"}}, {});
        reply["peers"][0]["paths"][1]["state"] = "silent";
        CHECK(status_text(terminal, reply).ends_with("0/2 fresh, all silent\n"));
    }

    TEST_CASE("paths fits a narrow terminal, and names a local fault once") {
        const Json reply = Json::parse(R"({"paths":[{"name":"lan-a","kind":"udp","fate":"sw-a",
            "local":{"address":"192.0.2.1","interface":"eth0","port":7740,"reason":"no carrier"},
            "peers":[{"name":"n2","address":"192.0.2.2","state":"blind","reason":"no carrier",
            "age_ms":4400,"loss":0,"flaps":0,"bus":{"up":false},
            "quality":{"rtt_p50_us":180,"rtt_p99_us":310}}]}]})");
        CHECK(paths_text(terminal, reply) ==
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
TEST_CASE("status warns of a path that is getting worse") {
    const Json reply = Json::parse(R"({"path_warnings":[{"what":"eth0 runs at 100 Mb/s"}]})");
    CHECK(warnings_text(Screen{}, reply) ==
          "Warning: eth0 runs at 100 Mb/s: see `inquest paths`.\n");
}

}  // namespace inquest::cli::health_text_test

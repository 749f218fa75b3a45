// What the CLI draws from a reply: small pictures as they stand, and replies that nobody should
// send.
#include "heartbeat/cli/text/doctor_text.hpp"
#include "heartbeat/cli/text/event_text.hpp"
#include "heartbeat/cli/text/explain_text.hpp"
#include "heartbeat/cli/text/matrix_text.hpp"
#include "heartbeat/cli/text/paths_text.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/cli/text/why_rebooted_text.hpp"
#include "tests/unit/cli/drawn.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <string>

namespace inquest::cli::text_test {
namespace {

const Screen pipe{.width = 120};
const Screen terminal{.width = 80, .signs = Screen::Signs::symbols};

Json json(const std::string& text) {
    const auto parsed = parse_reply(text);
    REQUIRE(parsed);
    return *parsed;
}

/// Three nodes, two paths; n1 does not hear n3 on lan-b, and n3's view is out of date.
Json status() {
    return json(R"({
 "time":"2026-11-22T10:00:00.000Z","cluster":"lab","node":"n1","quorate":true,"armed":false,
 "isolated":false,"cannot_testify":null,
 "peers":[
  {"name":"n2","role":"voter","votes":true,"verdict":"alive","since":"2026-11-22T09:58:55.000Z",
   "reason":"","paths":[{"name":"lan-a","state":"fresh","reason":""},
                        {"name":"lan-b","state":"fresh","reason":""}]},
  {"name":"n3","role":"witness","votes":true,"verdict":"degraded",
   "since":"2026-11-22T09:59:58.000Z",
   "reason":"cut n3->n1 on lan-b","config_differs":true,
   "paths":[{"name":"lan-a","state":"fresh","reason":""},
            {"name":"lan-b","state":"silent","reason":"no beat for 2s"}]}],
 "matrix":{"members":["n1","n2","n3"],"paths":["lan-a","lan-b"],"views":[
  {"observer":"n1","current":true,"age_ms":0,"rows":[
    {"peer":"n2","cells":["fresh","fresh"],"reasons":["",""]},
    {"peer":"n3","cells":["fresh","silent"],"reasons":["",""]}]},
  {"observer":"n2","current":true,"age_ms":9,"rows":[
    {"peer":"n1","cells":["blind","fresh"],"reasons":["link-down",""]},
    {"peer":"n3","cells":["blind","fresh"],"reasons":["link-down",""]}]},
  {"observer":"n3","current":false,"age_ms":3100,"rows":[
    {"peer":"n1","cells":["fresh","late"],"reasons":["",""]},
    {"peer":"n2","cells":["fresh","fresh"],"reasons":["",""]}]}]}})");
}

TEST_SUITE("cli text") {
    TEST_CASE("status fits on one screen and names the worst path") {
        CHECK(drawn::status_text(pipe, status()) ==
              "Health: WARNING (1 problem). See `inquest health`.\n"
              "  warning   n3 is degraded: cut n3->n1 on lan-b\n"
              "\n"
              "node  health   role     verdict    for    paths\n"
              "n1    ok                this node\n"
              "n2    ok                alive      1m05s  2/2 fresh\n"
              "n3    warning  witness  degraded   2s     1/2 fresh, lan-b silent\n"
              "    cut n3->n1 on lan-b; its cluster.toml differs from this node's\n"
              "\n"
              "Cluster lab seen from n1: quorate, observing (no failover).\n"
              "All 3 nodes are up.\n");
    }

    TEST_CASE("the matrix in a pipe is words") {
        CHECK(matrix_text(pipe, drawn::status(status())) ==
              "Heartbeats: each row is a receiver, each column a sender.\n"
              "\n"
              "         | n1            | n2            | n3\n"
              "         | lan-a  lan-b  | lan-a  lan-b  | lan-a  lan-b\n"
              "n1 hears |       \\       | fresh  fresh  | fresh  SILENT\n"
              "n2 hears | blind  fresh  |       \\       | blind  fresh\n"
              "n3 hears | ?             | ?             | ?              out of date, 3.1s old\n"
              "\n"
              "  fresh   heartbeats arrive on time\n"
              "  SILENT  no heartbeats arrive\n"
              "  blind   the receiver cannot monitor this path\n"
              "\n"
              "  - n1 does not hear n3 on lan-b\n"
              "  - n2 cannot monitor lan-a (link-down)\n");
    }

    TEST_CASE("the matrix on a terminal is marks") {
        const std::string text = matrix_text(terminal, drawn::status(status()));
        CHECK(text.find("n1 hears │      ╲      │   ●     ●   │   ●     ✕\n") != std::string::npos);
        const Screen narrow{.width = 30, .signs = Screen::Signs::symbols};
        CHECK(matrix_text(narrow, drawn::status(status())).find("n1 hears  ╲   ●●  ●✕\n") !=
              std::string::npos);
        const Screen colours{.width = 80, .signs = Screen::Signs::symbols, .colours = true};
        CHECK(matrix_text(colours, drawn::status(status())).find("\x1b[1;31m✕\x1b[0m") !=
              std::string::npos);
        CHECK(columns("\x1b[1;31m✕\x1b[0m") == 1);
    }

    TEST_CASE("32 nodes fit into 80 columns") {
        Json many = {{"matrix", {{"members", Json::array()}, {"paths", {"lan-a", "lan-b"}}}}};
        for (int i = 1; i <= 32; ++i) many["matrix"]["members"].push_back("n" + std::to_string(i));
        Json rows = Json::array();
        for (int i = 2; i <= 32; ++i) {
            rows.push_back({{"peer", "n" + std::to_string(i)},
                            {"cells", {"fresh", i == 5 ? "silent" : "fresh"}},
                            {"reasons", {"", ""}}});
        }
        many["matrix"]["views"] = {{{"observer", "n1"}, {"current", true}, {"rows", rows}}};
        const std::string text = matrix_text(terminal, drawn::status(many));
        std::size_t widest = 0;
        for (std::size_t begin = 0; begin < text.size();) {
            const std::size_t end = text.find('\n', begin);
            widest = std::max(widest, columns(text.substr(begin, end - begin)));
            begin = end + 1;
        }
        CHECK(widest <= 94);  // a row without a view says so beyond its marks
        CHECK(text.find(" 1 n1  ╲ ● ● ● ◑ ● ●") != std::string::npos);
        CHECK(text.find(" 2 n2  ? ╲ ? ?") != std::string::npos);
    }

    TEST_CASE("a silence that all share is one sentence") {
        Json all = status();
        for (Json& view : all["matrix"]["views"]) {
            view["current"] = true;
            for (Json& row : view["rows"]) row["cells"] = {"fresh", "silent"};
        }
        CHECK(matrix_text(pipe, drawn::status(all)).ends_with("\n  - lan-b is down\n"));
        for (Json& view : all["matrix"]["views"]) {
            for (Json& row : view["rows"]) {
                row["cells"] = {"fresh", row["peer"] == "n3" ? "silent" : "fresh"};
            }
        }
        CHECK(matrix_text(pipe, drawn::status(all)).ends_with("\n  - no node hears n3 on lan-b\n"));
        all["peers"][1]["verdict"] = "lost";
        CHECK(matrix_text(pipe, drawn::status(all)).find("  - ") == std::string::npos);
    }

    TEST_CASE("the matrix adds only what the summary of status does not say") {
        Json all = status();
        all["matrix"]["faults"] = {"n2 is disconnected on lan-a", "cut n3->n1 on lan-b"};
        CHECK(matrix_text(pipe, drawn::status(all))
                  .ends_with("\n\n  - n2 cannot monitor lan-a (link-down)\n"));

        all["matrix"]["faults"] = {"lan-a is down (sw-a, eth0: no carrier)"};
        for (Json& view : all["matrix"]["views"]) {
            view["current"] = true;
            for (Json& row : view["rows"]) {
                row["cells"] = {"blind", "fresh"};
                row["reasons"] = {"link-down", ""};
            }
        }
        all["peers"][0]["paths"][0].update({{"state", "blind"}, {"reason", "eth0: no carrier"}});
        CHECK(matrix_text(pipe, drawn::status(all)).find("  - ") == std::string::npos);
        CHECK(drawn::status_text(pipe, all).find("1/2 fresh, lan-a blind\n") != std::string::npos);

        all["matrix"]["faults"] = Json::array();
        CHECK(matrix_text(pipe, drawn::status(all))
                  .ends_with("\n\n  - n1, n2 and n3 cannot monitor lan-a (link-down)\n"));
        CHECK(drawn::status_text(pipe, all).find("lan-a blind (eth0: no carrier)") !=
              std::string::npos);
    }

    TEST_CASE("status names a node that waits for a fence order to expire") {
        const Json status = Json::parse(R"({"node":"n1","quorate":true,"pending_fence":true,
            "peers":[{"name":"n2","verdict":"alive","pending_fence":true}]})");
        const std::string text = drawn::status_text({.width = 200}, status);
        for (const std::string node : {"n1", "n2"})
            CHECK(text.find(node + " takes no VMs yet: a fence order") != std::string::npos);
        CHECK(drawn::status_exit(status) == wire::Exit::healthy);
    }

    TEST_CASE("status exits with 0 only when all is well") {
        const Json well = Json::parse(R"({"quorate":true,"ledger":true,"coordinator":"n1",
            "lease_remaining_ms":29000,"trouble":"","condemned":null,
            "vms":[{"name":"web","state":"starting","down_ms":null}]})");
        CHECK(drawn::status_exit(well) == wire::Exit::healthy);
        for (const std::string patch :
             {R"({"lease_remaining_ms":0})", R"({"coordinator":null})",
              R"({"trouble":"not voting"})", R"({"condemned":{"entry":7}})",
              R"({"watchdog":{"trouble":"busy"}})", R"({"watchdog":{"holder_error":"died"}})",
              R"({"vms":[{"state":"starting","down_ms":200000}]})"}) {
            CAPTURE(patch);
            Json changed = well;
            changed.merge_patch(Json::parse(patch));
            CHECK(drawn::status_exit(changed) == wire::Exit::degraded);
        }
    }

    TEST_CASE("the exit code of status") {
        struct Row {
            std::string why;
            const char* patch;
            wire::Exit expect;
        };
        const char* const alive_and_left = R"({"peers":[{"verdict":"alive"},{"verdict":"left"}]})";
        const Row rows[] = {
            {"a degraded peer", "{}", wire::Exit::degraded},
            {"all alive or left", alive_and_left, wire::Exit::healthy},
            {"unknown is not healthy", R"({"peers":[{"verdict":"unknown"}]})",
             wire::Exit::degraded},
            {"no quorum weighs more", R"({"quorate":false})", wire::Exit::no_quorum},
            {"isolated", R"({"isolated":true})", wire::Exit::no_quorum},
            {"cannot testify", R"({"peers":[],"cannot_testify":"stalls"})", wire::Exit::degraded},
            {"nothing said", R"({"quorate":null})", wire::Exit::no_quorum},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            Json changed = status();
            changed.merge_patch(Json::parse(row.patch));
            CHECK(drawn::status_exit(changed) == row.expect);
        }
    }

    TEST_CASE("an explanation reads from the claim down to the evidence") {
        const Json reply =
            json(R"({"node":"n3","verdict":"lost","claim":"Nobody hears n3","age_ms":3100,
 "instant":"2026-11-22T09:59:57.150000Z","rule":"a majority testifies silence",
 "would_have_changed_it":["one beat of n3"],
 "because":[{"claim":"n1 does not hear it","age_ms":9,"rule":"no path is fresh","because":[
   {"claim":"lan-a is silent"}]},{"claim":"n2 does not hear it"}]})");
        CHECK(explain_text(pipe, reply) ==
              "n3: lost\n"
              "\n"
              "Nobody hears n3 [09:59:57.150Z, 3.1s ago]\n"
              "rule: a majority testifies silence\n"
              "\n"
              "because:\n"
              "    - n1 does not hear it [9ms ago]\n"
              "      rule: no path is fresh\n"
              "        - lan-a is silent\n"
              "    - n2 does not hear it\n"
              "\n"
              "what would change this:\n"
              "    - one beat of n3\n");
    }

    TEST_CASE("events, paths and checks are one line each") {
        CHECK(
            event_text(pipe,
                       json(R"({"time":"2026-11-22T09:59:57.150000Z","observer":"n1","peer":"n3",
 "event":"path","from":"fresh","to":"late","reason":"overdue","path":"lan-a"})")) ==
            "2026-11-22T09:59:57.150000Z  n1      path      n3 on lan-a   fresh -> late           "
            "overdue\n");
        CHECK(
            event_text(pipe,
                       json(R"({"time":"2026-11-22T09:59:57.150000Z","observer":"n1","peer":"n1",
 "event":"leg","from":"good","to":"broken","reason":"no carrier","path":"lan-a",
 "facts":"bond=bond0 leg=eth1","bond":"bond0","leg":"eth1"})")) ==
            "2026-11-22T09:59:57.150000Z  n1      leg       n1 on lan-a   good -> broken          "
            "eth1 of bond0: no carrier\n");
        CHECK(is_end(json(R"({"end":true})")));
        CHECK_FALSE(is_end(json(R"({"end":1})")));
        CHECK(paths_text(pipe,
                         drawn::paths(json(
                             R"({"paths":[{"name":"lan-a","kind":"udp","fate":"sw-a","off":false,
 "local":{"address":"192.0.2.1","interface":"eth0","port":7740,"good":false,"reason":"no carrier"},
 "peers":[{"name":"n2","address":"192.0.2.2",
 "state":"silent","reason":"","age_ms":null,"rtt_us":180,
 "loss":0.125,"flaps":3,"bus":null},{"name":"n3","address":"192.0.2.3","state":"fresh","reason":"",
 "age_ms":5,"rtt_us":190,"loss":0,"flaps":0,"quality":{"loss_p50":0,"loss_p99":0.12,
 "rtt_p50_us":180,"rtt_p99_us":310,"jitter_p50_us":20,"jitter_p99_us":90},
 "bus":{"up":true,"latency_us":210,"mtu":1413,"downs":1}},{"name":"n4","address":"192.0.2.4",
 "state":"fresh","reason":"","age_ms":5,"rtt_us":190,"loss":0,"flaps":0,
 "bus":{"up":false,"latency_us":0,"mtu":0,"downs":2}}]}]})"))) ==
              "lan-a  udp over sw-a, here 192.0.2.1 port 7740 on eth0, BROKEN HERE: no carrier\n"
              "  peer  address    state   last beat  rtt p50/p99   jitter        loss    p50/p99  "
              "flaps  bus\n"
              "  n2    192.0.2.2  silent  never      -             -             12.5 %  -        "
              "3      -\n"
              "  n3    192.0.2.3  fresh   5ms        0.18/0.31 ms  0.02/0.09 ms  0.0 %   0/12 %   "
              "0      up 0.21 ms 1413 B\n"
              "  n4    192.0.2.4  fresh   5ms        -             -             0.0 %   -        "
              "0      down\n");
    }

    TEST_CASE("below a path over a bond stand its legs") {
        const std::string text = paths_text(
            pipe,
            drawn::paths(json(R"({"paths":[{"name":"lan-a","kind":"udp","fate":"sw-a","off":false,
 "local":{"address":"192.0.2.1","interface":"bond0","port":7740,"good":true,"reason":"",
  "bond":{"name":"bond0","mode":"active-backup","legs":[
   {"name":"eth0","in_use":true,"good":true,"reason":"","age_ms":9},
   {"name":"eth1","in_use":false,"good":false,"reason":"no carrier","age_ms":3200},
   {"name":"eth2","in_use":false,"good":true,"reason":"","age_ms":9}]}},
 "peers":[]}]})")));
        CHECK(text.find("\n  bond0 (active-backup): eth0 in use, eth1 BROKEN for 3.2s: no carrier, "
                        "eth2 ready\n") != std::string::npos);
    }

    TEST_CASE("a detour shows below its path, and as an event") {
        const std::string text =
            paths_text(pipe, drawn::paths(json(R"({"paths":[{"name":"ib","peers":[
 {"name":"n2","detour":"lan"},{"name":"n3","detour":"lan"},
 {"name":"n4","detour_in_vain":true}]}]})")));
        CHECK(text.ends_with(
            "  A detour has carried nothing to n4\n  Detour over lan to n2 and n3\n"));
        CHECK(event_text(pipe, json(R"({"observer":"n1","event":"detour","peer":"n2","path":"ib",
 "from":"none","to":"lan","reason":"ib has failed"})"))
                  .ends_with("detour    n2 on ib      none -> lan             ib has failed\n"));
    }

    TEST_CASE("two conclusions are sentences, with what they rest on") {
        const reboot_reason::Conclusion<reboot_reason::BootEnd> boot{
            .end = reboot_reason::BootEnd::crashed,
            .claim = "The kernel crashed.",
            .facts = {"It left a record."},
            .unknown = {"Why."}};
        const reboot_reason::Conclusion<reboot_reason::RunEnd> run{
            .end = reboot_reason::RunEnd::not_known,
            .claim = "No run has ended.",
            .facts = {},
            .unknown = {}};
        const Json conclusions = why_rebooted_json(boot, run);
        CHECK(conclusions["boot"]["end"] == "kernel-crashed");
        CHECK(conclusions["run"]["facts"].empty());
        CHECK(why_rebooted_text(pipe, conclusions) ==
              "The last boot: The kernel crashed.\n"
              "because:\n"
              "  - It left a record.\n"
              "not known:\n"
              "  - Why.\n"
              "\n"
              "The last run of inquestd: No run has ended.\n");
    }

    TEST_CASE("a reply that nobody should send is drawn all the same") {
        CHECK_FALSE(parse_reply("[1,2"));
        CHECK_FALSE(parse_reply("[]"));
        CHECK_FALSE(parse_reply(""));
        const auto nested = [](int depth) {
            std::string text;
            for (int i = 0; i < depth; ++i) text += R"({"claim":"x","because":[)";
            for (int i = 0; i < depth; ++i) text += "]}";
            return text;
        };
        CHECK_FALSE(parse_reply(nested(100000)));
        const Json replies[] = {
            json("{}"),
            json(R"({"peers":1,"matrix":2,"paths":{},"checks":"x","because":null,"refused":[]})"),
            json(R"({"peers":[1,"x",null,[]],"paths":[{},null,{"peers":[3]}],"checks":[0],
                     "matrix":{"members":[1,null,"n1","n1"],"paths":["a","a",{}],
                               "views":[{},7,{"observer":"n1","rows":[
                                 {"peer":"n1","cells":3}]}]}})"),
            json(R"({"matrix":{"members":["n1","n2"],"paths":["lan-a"],"views":[
                     {"observer":"n1","rows":[{"peer":"n2","cells":["odd","fresh","fresh"]}]}]}})"),
            json(R"({"peers":[{"name":"\u001b]0;x\u0007","reason":"\u009b31m","verdict":"a\nb",
                     "paths":[{"state":-1,"age_ms":1e300,"loss":"x"}]}],
                     "age_ms":-5,"instant":17})"),
            json(nested(30)),
        };
        for (const Json& reply : replies) {
            for (const std::string& text :
                 {drawn::status_text(pipe, reply), matrix_text(pipe, drawn::status(reply)),
                  explain_text(pipe, reply), event_text(pipe, reply),
                  paths_text(pipe, drawn::paths(reply)),
                  doctor_text(pipe, api::parse<api::Doctor>(line(reply)).value_or(api::Doctor{})),
                  why_rebooted_text(pipe, reply)}) {
                CHECK(text.find('\x1b') == std::string::npos);
                CHECK(text.find('\x07') == std::string::npos);
                CHECK(text.find("\xc2\x9b") == std::string::npos);
            }
            drawn::status_exit(reply);
        }
    }

    TEST_CASE("text is cleaned, cut and wrapped by character") {
        CHECK(clean("a\tb\x7f\xff\xc3") == "a?b???");
        CHECK(clean("n\xc3\xa4") == "n\xc3\xa4");
        CHECK(cut("abcdef", 4) == "abc~");
        CHECK(cut("ab", 4) == "ab");
        CHECK(cut("●●●", 2) == "●~");
        CHECK(paragraph("", "Then run (`inquest arm`).", 20) == "Then run\n(`inquest arm`).\n");
        CHECK(paragraph("", "Run `inquest maintenance off` or `a b", 20) ==
              "Run `inquest\nmaintenance off` or\n`a b\n");
        CHECK(padded("●", 3) == "●  ");
        CHECK(paragraph("- ", "one two three four five six", 20) ==
              "- one two three four\n  five six\n");
    }
}

}  // namespace
}  // namespace inquest::cli::text_test

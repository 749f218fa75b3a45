// Guarded VMs, as people type and read them.
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/text/move_text.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/vm_options/values.hpp"
#include "tests/unit/cli/drawn.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::vm_test {
namespace {

using namespace std::chrono_literals;

Json vm(const char* name, const char* state, const char* owner, const char* why = "",
        const char* wanted = "running") {
    return {{"name", name},
            {"uuid", "6f2b0e5c-1d7e-4a39-9f0a-3c5d2e1b4a60"},
            {"owner", owner},
            {"epoch", 3},
            {"state", state},
            {"why", why},
            {"storage", ""},
            {"wanted", wanted},
            {"priority", 10},
            {"group", "front"},
            {"nodes", Json::array({"n1", "n2"})},
            {"on_isolation", "auto"},
            {"restarts", 3},
            {"window_ms", 3600000},
            {"probes", Json::array()},
            {"memory_mib", 2048},
            {"vcpus", 2},
            {"domain", "00000000deadbeef"},
            {"failures", Json::array()}};
}

Json reply(std::initializer_list<Json> vms) { return {{"vms", Json::array_t(vms)}}; }

Screen wide() {
    Screen screen;
    screen.width = 120;
    return screen;
}

}  // namespace

TEST_SUITE("cli vm") {
    TEST_CASE("verbs and what may be said with them") {
        const auto guard =
            parse_command({"vm", "guard", "web", "--priority", "10", "--group", "a", "--nodes",
                           "n1,n2", "--on-isolation", "stop", "--max-restarts", "5/2h", "--probe",
                           "192.0.2.80", "--probe", "192.0.2.81"});
        REQUIRE(guard);
        CHECK((guard->verb == Verb::vm_guard && guard->vm.name == "web"));
        CHECK(guard->vm.patch == vm_options::Texts{{"priority", "10"},
                                                   {"group", "a"},
                                                   {"nodes", "n1,n2"},
                                                   {"on_isolation", "stop"},
                                                   {"max_restarts", "5/2h"},
                                                   {"probe", "192.0.2.80,192.0.2.81"}});
        for (const char* other : {"", ",", "192.0.2.80"})
            CHECK_FALSE(parse_command({"vm", "guard", "web", "--probe", "", "--probe", other}));
        CHECK_FALSE(parse_command({"vm", "guard", "web", "--probe", ""}));
        const auto bare = parse_command({"vm", "guard", "web"});
        REQUIRE(bare);
        CHECK(bare->vm.patch.empty());
        CHECK(parse_command({"vm", "move", "web", "n2"})->vm.to == "n2");
        CHECK(parse_command({"vm", "start", "web", "--override-veto"})->vm.override_veto);
        CHECK(parse_command({"vm", "list", "--json"})->verb == Verb::vm_list);
        CHECK(parse_command({"capacity"})->verb == Verb::capacity);
        for (const std::vector<std::string>& wrong :
             {std::vector<std::string>{"vm"},
              {"vm", "guard"},
              {"vm", "move", "web"},
              {"vm", "guard", "web", "--on-isolation", "hope"},
              {"vm", "guard", "web", "--max-restarts", "often"},
              {"vm", "guard", "web", "--priority", "-1"}}) {
            CAPTURE(wrong.back());
            CHECK_FALSE(parse_command(wrong));
        }
    }

    TEST_CASE("unguard takes a name or --all") {
        CHECK(parse_command({"vm", "unguard", "--all"})->verb == Verb::vm_unguard);
        CHECK_FALSE(parse_command({"vm", "unguard", ""})->vm.all);
        CHECK_FALSE(parse_command({"vm", "unguard"}).has_value());
        CHECK_FALSE(parse_command({"vm", "unguard", "web", "--all"}).has_value());
        CHECK_FALSE(parse_command({"vm", "unguard", "--all", "--keep-on", "n2"}).has_value());
    }

    TEST_CASE("--keep-on needs a name") {
        CHECK(parse_command({"vm", "unguard", "web", "--keep-on", "n2"}).has_value());
        CHECK_FALSE(parse_command({"vm", "unguard", "web", "--keep-on", ""}).has_value());
    }

    TEST_CASE("so many restarts in such a time") {
        struct Row {
            const char* typed;
            std::optional<RestartLimit> limit;
        };
        const Row rows[] = {{"3/1h", RestartLimit{3, 1h}},
                            {"3/1", RestartLimit{3, 1h}},
                            {"0/30m", RestartLimit{0, 30min}},
                            {"3", {}},
                            {"/1h", {}},
                            {"3/", {}},
                            {"3/0", {}},
                            {"99/1h", {}},
                            {"3/9000", {}}};
        for (const Row& row : rows) {
            CAPTURE(row.typed);
            const auto limit = vm_options::restart_limit(row.typed);
            CHECK(limit.has_value() == row.limit.has_value());
            if (limit && row.limit) CHECK(*limit == *row.limit);
        }
    }

    TEST_CASE("a table of all") {
        const Json all = reply({vm("db", "running", "n1"),
                                vm("web", "waiting", "", "no node that may run it is there"),
                                vm("old", "stopped", "", "", "stopped")});
        CHECK(vm_list_text(wide(), drawn::vms(all)) ==
              "vm   state    node  priority  needs                   remarks\n"
              "db   running  n1    10        2048 MiB, 2 processors\n"
              "web  waiting  -     10        2048 MiB, 2 processors  no node that may run it is "
              "there\n"
              "old  stopped  -     10        2048 MiB, 2 processors\n");
        CHECK(vm_list_exit(drawn::vms(all)) == wire::Exit::degraded);
        CHECK(vm_list_exit(drawn::vms(
                  reply({vm("db", "running", "n1"), vm("old", "stopped", "", "", "stopped")}))) ==
              wire::Exit::healthy);
        CHECK(vm_list_text(wide(), drawn::vms(reply({}))).starts_with("No VM is guarded."));
    }

    TEST_CASE("one of them, with its failures") {
        Json web = vm("web", "running", "n2");
        web["failures"] = Json::parse(
            R"([{"what":"crashed","node":"n1","epoch":2,"time":"2026-12-18 10:00:00Z"}])");
        const std::string text = vm_text(wide(), drawn::vm(web));
        CHECK(text.starts_with("web: running on n2\n"));
        for (const char* part :
             {"nodes              n1, n2\n", "restarts           at most 3 in 1h00m\n",
              "2026-12-18 10:00:00Z  crashed on n1\n"}) {
            CAPTURE(part);
            CHECK(text.find(part) != std::string::npos);
        }
    }

    TEST_CASE("a wait names what is missing") {
        using State = Awaited::State;
        struct Row {
            const char* why;
            Json vm;
            Awaited awaited;
            std::optional<std::string> blocker;
        };
        const Row rows[] = {
            {"it runs", vm("web", "running", "n1"), {State::runs, ""}, {}},
            {"it runs where it is wanted", vm("web", "running", "n2"), {State::runs, "n2"}, {}},
            {"it runs elsewhere",
             vm("web", "running", "n1"),
             {State::runs, "n2"},
             "web to leave n1"},
            {"it runs, and belongs to nobody yet",
             vm("web", "running", "", "on n1"),
             {State::runs, ""},
             "web to start"},
            {"no node has room",
             vm("web", "waiting", "", "none has 2048 MiB free"),
             {State::runs, ""},
             "a place for web: none has 2048 MiB free"},
            {"it is on its way",
             vm("web", "starting", "n1"),
             {State::runs, ""},
             "web to start on n1"},
            {"it still runs",
             vm("web", "stopping", "n1"),
             {State::stopped, ""},
             "web to end on n1"},
            {"it is stopped", vm("web", "stopped", "", "", "stopped"), {State::stopped, ""}, {}},
            {"its owner is lost",
             vm("web", "unknown", "n1", "a proof"),
             {State::stopped, ""},
             "news of web: a proof"},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            CHECK(vm_blocker(drawn::vm(row.vm), row.awaited) == row.blocker);
        }
        const auto vetoed =
            vm_blocker(drawn::vm(vm("web", "vetoed", "n1", "192.0.2.80 answers")), {});
        REQUIRE(vetoed);
        CHECK(vetoed->find("`inquest vm start web --override-veto`") != std::string::npos);
        Json locked = vm("web", "vetoed", "n1", "its disk is locked");
        locked["reason"] = "disk-locked";
        CHECK(vm_blocker(drawn::vm(locked), {}) == "web to start on n1: its disk is locked");
    }

    TEST_CASE("--override-veto asks only where it can help") {
        Json vetoed = vm("web", "vetoed", "n1", "its disk is locked");
        CHECK_FALSE(override_refusal(drawn::vm(vetoed), "no"));
        vetoed["reason"] = "disk-locked";
        const auto refusal = override_refusal(drawn::vm(vetoed), "no").value_or(wire::ErrorReply{});
        CHECK(refusal.error.why == "its disk is locked");
        CHECK(refusal.error.remedy.find("that node's lock") != std::string::npos);
        CHECK(override_refusal(drawn::vm(vm("web", "running", "n1", "")), "no"));
    }

    TEST_CASE("a start waits no longer once its own try is given up") {
        api::Vm web{{.name = "web", .epoch = 3, .state = api::VmState::failed}};
        web.restarts = 1;
        web.failures.resize(1);
        CHECK_FALSE(is_given_up_since(web, 2));
        web.failures.resize(2);
        CHECK(is_given_up_since(web, 2));
        CHECK_FALSE(is_given_up_since(web, 3));
        web.owner = "n1";
        CHECK_FALSE(is_given_up_since(web, 2));
    }

    TEST_CASE("a guard warns of a group named none, and of nodes that cannot take the VM") {
        api::Vm web{{.name = "web"}};
        CHECK(placement_warnings(web).empty());
        web.findings = {{.kind = "outside-nodes", .what = "it runs on n2", .remedy = "move it"}};
        CHECK(placement_warnings(web).find("stays down") != std::string::npos);
        web.fits = {"n1"};
        CHECK(placement_warnings(web) == "warning: web: it runs on n2; move it\n");
        web.group = "none";
        CHECK(placement_warnings(web).find("--group ''") != std::string::npos);
    }

    TEST_CASE("the flags of a move") {
        const auto live = parse_command({"vm", "move", "Windows 10", "n2", "--live"});
        REQUIRE(live);
        CHECK((live->verb == Verb::vm_move && live->vm.live && !live->vm.has_timeout));
        CHECK(parse_command({"vm", "move", "web", "--cancel"})->vm.cancel);
        CHECK(parse_command({"upgrade", "--restart", "--timeout", "10m"})->vm.has_timeout);
        CHECK(parse_command({"maintenance", "off", "--live"})->vm.live);
        CHECK(parse_command({"vm", "guard", "web", "--migration-timeout", "default"}));
        for (const std::vector<std::string>& wrong :
             {std::vector<std::string>{"vm", "move", "web"},
              {"vm", "move", "web", "n2", "--cancel"},
              {"vm", "move", "web", "n2", "--live", "--restart"},
              {"vm", "guard", "web", "--on-shutdown", "off"},
              {"vm", "guard", "web", "--migration-timeout", "25h"}})
            CHECK_FALSE(parse_command(wrong));
    }

    TEST_CASE("how far a move from n1 to n2 has come") {
        using Stage = MoveState::Stage;
        struct Row {
            Json vm;
            const char* more;
            Stage stage;
        };
        const Row rows[] = {
            {vm("a", "running", "n1"), R"({"moving_to":"n2"})", Stage::waiting},
            {vm("a", "running", "n1", "migrating to n2: 5 MiB"),
             R"({"moving_to":"n2","reason":"migrating"})", Stage::migrating},
            {vm("a", "paused", ""), R"({"moving_to":null})", Stage::waiting},
            {vm("a", "paused", "n2"), "{}", Stage::paused},
            {vm("a", "running", "n2"), "{}", Stage::arrived},
            {vm("a", "a-later-state", "n2"), "{}", Stage::waiting},
            {vm("a", "running", "n2"), R"({"failed_move":{"cause":"error"}})", Stage::arrived},
            {vm("a", "running", "n3"), "{}", Stage::elsewhere},
            {vm("a", "stopped", "", "", "stopped"), "{}", Stage::elsewhere},
            {vm("a", "running", "n1"), R"({"moving_to":null})", Stage::failed},
            {vm("a", "running", "n1"), R"({"failed_move":{"cause":"cancelled"}})", Stage::failed},
            {vm("a", "running", "n1"), R"({"failed_move":{"cause":"needs-restart"}})",
             Stage::needs_restart},
        };
        for (Row row : rows) {
            row.vm.update(Json::parse(row.more));
            CAPTURE(line(row.vm));
            CHECK(move_state(api::parse<api::Vm>(line(row.vm)).value(), {"", "a", "n1", "n2"})
                      .stage == row.stage);
        }
    }

    TEST_CASE("a drain tries each target once, unless a person has cancelled the move") {
        CHECK(next_try({.to = "n3"}, {"n2"}) == NextTry::migration);
        CHECK(next_try({.to = "n2"}, {"n2"}) == NextTry::restart_only);
        CHECK(next_try({.to = "n3", .restart_reason = "no"}, {"n2"}) == NextTry::restart_only);
        CHECK(next_try({.to = "n3", .was_cancelled = true}, {"n2"}) == NextTry::none);
        CHECK(next_try({}, {"n2"}) == NextTry::none);
    }

    TEST_CASE("maintenance warns when the cluster needs the node's vote") {
        Json ledger = Json::parse(R"({"members":[{"name":"n1","votes":true,"reached":true},
            {"name":"n2","votes":true,"reached":true},{"name":"w","votes":true,"reached":true},
            {"name":"n4","votes":false,"reached":true}]})");
        CHECK(vote_warning(ledger, "n1").empty());
        ledger["members"][2]["maintenance"] = true;
        CHECK(vote_warning(ledger, "n1").find("w is in maintenance") != std::string::npos);
        ledger["members"][2]["reached"] = false;
        CHECK(vote_warning(ledger, "n1").find("w is not reached") != std::string::npos);
        CHECK(vote_warning(ledger, "w").empty());
        CHECK(vote_warning(ledger, "n4").empty());
    }

    TEST_CASE("lists name a guest beside its ID, and capacity follows the list") {
        const api::Vms all = drawn::vms(Json::parse(R"({"vms":[{"name":"101","guest_name":"web"}],
            "rooms":[{"node":"n1","ready":true,"enforces":true,"stranded":["101"]}]})"));
        CHECK(vm_list_text(wide(), all).find("\n101 (web) ") != std::string::npos);
        CHECK(vm_text(wide(), all.vms[0]).starts_with("101 (web): "));
        const api::Item item{{.node = "n1", .what = "n1 has no lease", .code = "no-lease"}};
        CHECK(capacity_text(wide(), all, {.findings = {item}})
                  .ends_with("NO PLACE for 101 (web)\nn1 takes no VMs: n1 has no lease.\n"));
    }

    TEST_CASE("what would fit nowhere if a node was lost") {
        Json all = reply({vm("db", "running", "n1")});
        all["rooms"] = Json::parse(
            R"([{"node":"n1","role":"voter","ready":true,"trouble":"","enforces":true,
                 "memory_mib":8192,"memory_free_mib":2048,"vcpus":4,"stranded":["db"]},
                {"node":"n2","role":"voter","ready":true,"trouble":"","enforces":false,
                 "memory_mib":8192,"memory_free_mib":4096,"vcpus":4,"stranded":[]},
                {"node":"w","role":"witness","stranded":[]}])");
        CHECK(capacity_text(wide(), drawn::vms(all), {}) ==
              "node  free      memory    takes VMs  if it was lost\n"
              "n1    2048 MiB  8192 MiB  yes        NO PLACE for db\n"
              "n2    4096 MiB  8192 MiB  no         all find a place\n"
              "n2 takes no VMs: its watchdog is not open.\n");
        Json without_quorum = all;
        without_quorum["forecast"] =
            Json::parse(R"([{"node":"n2","faults":[{"fault":"hang","seconds":null}]}])");
        CHECK(capacity_text(wide(), drawn::vms(without_quorum), {}).find("fit, no failover") !=
              std::string::npos);
        all["rooms"][0]["obstacle"] = "it is in maintenance";
        all["rooms"][1]["obstacle"] = "it is condemned";
        all["rooms"][1]["trouble"] = "it does not report its VMs";
        CHECK(capacity_text(wide(), drawn::vms(all), {})
                  .ends_with("n1 takes no VMs: it is in maintenance.\n"
                             "n2 takes no VMs: it is condemned.\n"));
        CHECK(capacity_exit(drawn::vms(all)) == wire::Exit::degraded);
        all["rooms"][0]["stranded"] = Json::array();
        CHECK(capacity_exit(drawn::vms(all)) == wire::Exit::healthy);
    }
}

}  // namespace inquest::cli::vm_test

// Which fence devices are ready, as people read it.
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::fence_text_test {
namespace {

Json status(const char* fence) { return Json{{"fence", Json::parse(fence)}}; }

constexpr const char* three =
    R"([{"node":"n2","device":"bmc-n2","from":"n1","ready":true,"why":"on","age_ms":1500},
        {"node":"n3","device":"bmc-n3","from":"n1","ready":false,"why":"no route","age_ms":61000},
        {"node":"n3","device":"pdu","from":"n1","ready":null,"why":"","age_ms":null}])";

}  // namespace

TEST_SUITE("cli fence text") {
    TEST_CASE("a table of devices, each with what was seen and when") {
        Screen screen;
        screen.width = 120;
        CHECK(fence_status_text(screen, status(three)) ==
              "node  device  from  state        checked    detail\n"
              "n2    bmc-n2  n1    ready        1.5s ago   on\n"
              "n3    bmc-n3  n1    NOT READY    1m01s ago  no route\n"
              "n3    pdu     n1    not checked  -\n");
        CHECK(fence_status_text(screen, status("[]")) ==
              "No fence device is known to this node. See docs/guides/fencing.md.\n");
    }

    TEST_CASE("below it, the nodes that need a word") {
        Screen screen;
        Json all = status(R"([{"node":"n2","device":"bmc-n2","from":"n1","ready":true,"why":"on",
                              "age_ms":1500}])");
        all["fenceable"] = Json::parse(
            R"([{"node":"n1","state":"unplanned"},{"node":"n2","state":"ready"},
                {"node":"n3","state":"unfenceable"},{"node":"n4","state":"later-level"},
                {"node":"n5","state":"unknown"}])");
        all["armed"] = false;
        CHECK(fence_status_text(screen, all).find("level of n4 would fail;") != std::string::npos);
        all["armed"] = true;
        CHECK(fence_status_text(screen, all) ==
              "node  device  from  state  checked   detail\n"
              "n2    bmc-n2  n1    ready  1.5s ago  on\n"
              "\n"
              "n3 CANNOT BE FENCED: none of its levels would work\n"
              "n4 can be fenced only by a later level: the first would fail\n"
              "this node has no result for the fence devices of n5 yet\n");
        CHECK(fence_status_exit(all) == wire::Exit::degraded);
    }

    TEST_CASE("one that is not ready is no good health; one that was not asked yet is no news") {
        CHECK(fence_status_exit(status(three)) == wire::Exit::degraded);
        CHECK(fence_status_exit(status("[]")) == wire::Exit::healthy);
        CHECK(fence_status_exit(status(R"([{"ready":null},{"ready":true}])")) ==
              wire::Exit::healthy);
        CHECK(fence_status_exit(status(R"([{"ready":"no"}])")) == wire::Exit::healthy);
    }

    TEST_CASE("a power device that reports a running node off is named once") {
        Json all = status(R"([
            {"node":"n2","device":"bmc","from":"n1","ready":true,"why":"status says off"},
            {"node":"n2","device":"bmc","from":"n3","ready":true,"why":"status says off"}])");
        all["node"] = "n1";
        all["peers"] = Json::parse(R"([{"name":"n2","verdict":"alive"}])");
        FenceDevice device{.name = "bmc", .proves = FenceProof::power};
        const auto set = [&](const char* field, const Json& value) {
            for (Json& probe : all["fence"]) probe[field] = value;
        };
        std::size_t expected = 0;
        SUBCASE("alive") { expected = 1; }
        SUBCASE("degraded") {
            all["peers"][0]["verdict"] = "degraded";
            expected = 1;
        }
        SUBCASE("this node") {
            set("node", "n1");
            expected = 1;
        }
        SUBCASE("lost") { all["peers"][0]["verdict"] = "lost"; }
        SUBCASE("it has booted since") { set("outdated", true); }
        SUBCASE("it says on") { set("why", "status says on"); }
        SUBCASE("a storage device") { device.proves = FenceProof::storage; }
        CHECK(false_power_offs(all, {device}).size() == expected);
    }

    TEST_CASE("a device that is too slow for its timeout is not ready") {
        const auto shown = [](const char* fence) {
            return fence_status_text(Screen{}, status(fence));
        };
        CHECK(shown(R"([{"ready":true,"slow":true}])").find("slow") != std::string::npos);
        CHECK(shown(R"([{"ready":false,"slow":true}])").find("NOT READY") != std::string::npos);
    }

    TEST_CASE("how it is typed") {
        const auto typed = parse_command({"fence", "status", "--json"});
        REQUIRE(typed.has_value());
        CHECK(typed->verb == Verb::fence_status);
        CHECK(typed->json);
        CHECK_FALSE(parse_command({"fence"}).has_value());
        const auto armed = parse_command({"arm", "--anyway"});
        REQUIRE(armed.has_value());
        CHECK(armed->life.anyway);
        CHECK(parse_command({"arm", "--force"})->life.anyway);
    }
}

}  // namespace inquest::cli::fence_text_test

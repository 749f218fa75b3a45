// Which fence devices are ready, as people read it.
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"
#include "tests/unit/cli/drawn.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::fence_text_test {
namespace {

Json status(const char* fence) { return Json{{"quorate", true}, {"fence", Json::parse(fence)}}; }

std::string with_list(const Json& reply) {
    return fence_status_text({}, drawn::status(reply), drawn::assessed(reply).list);
}

constexpr const char* three =
    R"([{"node":"n2","device":"bmc-n2","from":"n1","ready":true,"why":"on","age_ms":1500},
        {"node":"n3","device":"bmc-n3","from":"n1","ready":false,"why":"no route","age_ms":61000},
        {"node":"n3","device":"pdu","from":"n1","ready":null,"why":"","age_ms":null}])";

}  // namespace

TEST_SUITE("cli fence text") {
    TEST_CASE("a table of devices, each with what was seen and when") {
        Screen screen;
        screen.width = 120;
        CHECK(fence_status_text(screen, drawn::status(status(three)), {}) ==
              "node  device  from  state        checked    detail\n"
              "n2    bmc-n2  n1    ready        1.5s ago   on\n"
              "n3    bmc-n3  n1    NOT READY    1m01s ago  no route\n"
              "n3    pdu     n1    not checked  -\n");
        api::Status without = drawn::status(status("[]"));
        CHECK(fence_status_text(screen, without, {}) ==
              "This node is the only member, so no fence device is checked.\n");
        without.peers.emplace_back();
        CHECK(fence_status_text(screen, without, {}) ==
              "No fence device is known to this node. See docs/reference/fencing.md.\n");
    }

    TEST_CASE("below it, the nodes that need a word") {
        Json all = status(R"([{"node":"n2","device":"bmc-n2","from":"n1","ready":true,"why":"on",
                              "age_ms":1500}])");
        all["fenceable"] = Json::parse(
            R"([{"node":"n1","state":"unplanned"},{"node":"n2","state":"ready"},
                {"node":"n3","state":"unfenceable"},{"node":"n4","state":"later-level"},
                {"node":"n5","state":"unknown"}])");
        all["armed"] = false;
        CHECK(with_list(all).find("level of n4 would fail\n") != std::string::npos);
        all["armed"] = true;
        for (const char* part : {"node-unfenceable n3\n", "none of its fencing levels would work\n",
                                 "level of n4 would fail\n",
                                 "\nthis node has no result for the fence devices of n5 yet\n"})
            CHECK(with_list(all).find(part) != std::string::npos);
        CHECK(fence_status_exit(drawn::status(all)) == wire::Exit::degraded);
    }

    TEST_CASE("one that is not ready is no good health; one that was not asked yet is no news") {
        CHECK(fence_status_exit(drawn::status(status(three))) == wire::Exit::degraded);
        CHECK(fence_status_exit(drawn::status(status("[]"))) == wire::Exit::healthy);
        CHECK(fence_status_exit(drawn::status(status(R"([{"ready":null},{"ready":true}])"))) ==
              wire::Exit::healthy);
        CHECK(fence_status_exit(drawn::status(status(R"([{"ready":"no"}])"))) ==
              wire::Exit::healthy);
    }

    TEST_CASE("a power device that reports a running node off is named once") {
        Json all = status(R"([
            {"node":"n2","device":"bmc","from":"n1","ready":true,"power":"off"},
            {"node":"n2","device":"bmc","from":"n3","ready":true,"power":"off"}])");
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
        SUBCASE("it says on") { set("power", "on"); }
        SUBCASE("a storage device") { device.proves = FenceProof::storage; }
        CHECK(false_power_offs(drawn::status(all), {device}).size() == expected);
    }

    TEST_CASE("a device that is too slow for its timeout is not ready") {
        const auto shown = [](const char* fence) {
            return fence_status_text(Screen{}, drawn::status(status(fence)), {});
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

// The forecast of failover times, as people read it.
#include "heartbeat/cli/text/forecast_text.hpp"

#include "tests/unit/cli/drawn.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::forecast_text_test {
namespace {

Json node(const char* name, const Json& last_seconds, const char* last_why) {
    const auto outage = [](const char* fault, const Json& seconds, const char* why) {
        return Json{{"fault", fault}, {"seconds", seconds}, {"why", why}};
    };
    const char* const silence = "its BMC switches it off after 10s of silence";
    return {{"node", name},
            {"vms", 2},
            {"faults",
             {outage("power-off", 1.9, "its BMC reports it off"), outage("panic", 13.7, silence),
              outage("hang", 13.7, silence), outage("power-and-bmc", last_seconds, last_why)}}};
}

constexpr Screen narrow{.width = 80};

}  // namespace

TEST_SUITE("the forecast as text") {
    TEST_CASE("it fits 80 columns, and gives each reason once") {
        const char* const waits =
            "its BMC has no power, so its lease (30s) and its watchdog (9s) must run out";
        Json reply;
        reply["forecast"] = {node("n1", 40.1, waits), node("n2", 40.1, waits),
                             node("n3", nullptr, "its BMC has no power")};
        reply["advice"] = Json::parse(R"([{"what":"trust the watchdog","nodes":["n3"],
            "fault":"power-and-bmc","seconds_before":null,"seconds_after":172.3}])");
        CHECK(forecast_text(narrow, drawn::vms(reply)) == R"(
If a node fails, its VMs begin to boot elsewhere after:
node  VMs  host off  kernel panic  hang  power and BMC gone
n1    2    1.9 s     14 s          14 s  40 s
n2    2    1.9 s     14 s          14 s  40 s
n3    2    1.9 s     14 s          14 s  never

host off            its BMC reports it off
kernel panic        its BMC switches it off after 10s of silence
hang                its BMC switches it off after 10s of silence
power and BMC gone  n1 and n2: its BMC has no power, so its lease (30s) and its
                    watchdog (9s) must run out
                    n3: its BMC has no power

What would help most:
1. trust the watchdog
   power and BMC gone on n3: 172 s instead of never
)");
    }

    TEST_CASE("a reason that holds for every fault stands once") {
        Json one = node("n1", nullptr, "");
        for (Json& outage : one["faults"]) outage["why"] = "the cluster is not armed";
        CHECK(forecast_text(narrow, drawn::vms({{"forecast", Json::array({one})}}))
                  .ends_with("never\n\nevery fault         the cluster is not armed\n"));
    }

    TEST_CASE("a node that is down has no times and no reasons") {
        Json reply;
        reply["forecast"] = {node("n1", 40.1, "it waits"), node("n2", nullptr, "it is lost")};
        reply["forecast"][1]["down"] = true;
        const std::string text = forecast_text(narrow, drawn::vms(reply));
        CHECK(text.find("n2    2    down      down          down  down\n") != std::string::npos);
        CHECK(text.ends_with("power and BMC gone  it waits\n"));
    }

    TEST_CASE("nodes with the same outage of a service share a line") {
        Json reply;
        reply["forecast"] = {node("n1", 40.1, "it waits"), node("n2", 40.1, "it waits")};
        for (Json& one : reply["forecast"])
            one["service_faults"] =
                Json::parse(R"([{"fault":"uplink-lost","seconds":7,"why":"x"}])");
        CHECK(forecast_text(narrow, drawn::vms(reply))
                  .ends_with("running node:\nuplink lost         n1 and n2: 7.0 s; x\n"));
    }

    TEST_CASE("an older daemon has none, and a damaged one does no harm") {
        CHECK(forecast_text(narrow, drawn::vms(Json::object())).empty());
        const Json damaged = Json::parse(R"({"forecast":[{"node":"n1","faults":3}],"advice":[7]})");
        CHECK(forecast_text(narrow, drawn::vms(damaged)).find("n1    0    ?") != std::string::npos);
    }
}

}  // namespace inquest::cli::forecast_text_test

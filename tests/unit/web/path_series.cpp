// The last hour of each path, from inquestd's replies to `paths`.
#include "dashboards/webd/path_series.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <string>

namespace inquest::web::path_series_test {
namespace {

using namespace std::chrono_literals;

/// n2 is healthy; the arguments describe n3.
std::string reply(const char* state, int received, int lost, int flaps) {
    return fmt::format(R"({{"node":"n1","paths":[{{"name":"lan","local":{{"good":true}},"peers":[
        {{"name":"n2","state":"fresh","rtt_us":100,"beats_received":{1},"beats_lost":0,"flaps":0}},
        {{"name":"n3","state":"{0}","rtt_us":900,"beats_received":{1},"beats_lost":{2},
          "flaps":{3}}}]}}]}})",
                       state, received, lost, flaps);
}

nlohmann::json samples(const PathSeries& series, Duration now) {
    return nlohmann::json::parse(series.document(at(now))).at("paths").at(0).at("samples");
}

}  // namespace

TEST_CASE("path series: a sample has the worst peer since the previous one") {
    PathSeries series;
    series.add(reply("fresh", 1000, 500, 2), at(0s));
    const auto next = [&](const std::string& text) -> nlohmann::json {
        series.add(text, at(10s));
        return samples(series, 11s).back();
    };
    SUBCASE("loss") {
        CHECK(next(reply("fresh", 1075, 525, 2)).dump() ==
              R"({"age_ms":1000,"down":0,"loss":0.25,"loss_peer":"n3","peers":2,)"
              R"("rtt_peer":"n3","rtt_us":900})");
    }
    SUBCASE("a silent peer has no round trip") {
        CHECK(next(reply("silent", 1000, 500, 2))["rtt_us"] == 100);
    }
    SUBCASE("a dead path") {
        const auto sample = next(reply(R"(silent","loss":1,"reason":")", 1000, 500, 3));
        CHECK(sample["loss"] == 1);
        CHECK(sample["down"] == 1);
    }
    SUBCASE("a path that has died since the previous sample") {
        CHECK(next(reply(R"(silent","loss":1,"reason":")", 1040, 500, 3))["loss"] == 1);
    }
    SUBCASE("a dead peer") {
        CHECK(next(reply(R"(silent","loss":0,"reason":")", 1000, 500, 3))["down"] == 0);
    }
    SUBCASE("an outage between two samples") {
        CHECK(next(reply("fresh", 1050, 500, 3))["down"] == 1);
    }
    SUBCASE("a stall is no outage") { CHECK(next(reply("blind", 1100, 500, 2))["down"] == 0); }
    SUBCASE("inquestd has restarted") { CHECK(next(reply("fresh", 9, 0, 0))["loss"].is_null()); }
    SUBCASE("an invalid reply") { CHECK(next("{}")["age_ms"] == 11000); }
}

TEST_CASE("path series: the history is bounded in size and age") {
    PathSeries series;
    for (int i = 0; i < 400; ++i) series.add(reply("fresh", i, 0, 0), at(i * 1s));
    CHECK(samples(series, 400s).size() == PathSeries::samples_max);
    CHECK(samples(series, 1h + 399s).size() == 1);
    series.add(R"({"node":"n1","paths":[]})", at(400s));
    CHECK(series.document(at(400s)).find("lan") == std::string::npos);
}

}  // namespace inquest::web::path_series_test

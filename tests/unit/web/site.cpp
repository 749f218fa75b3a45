// The status page's server without its sockets: addresses, metrics, and what is counted.
#include "dashboards/webd/address.hpp"
#include "dashboards/webd/metrics.hpp"
#include "dashboards/webd/page_files.hpp"
#include "dashboards/webd/picture.hpp"
#include "dashboards/webd/tallies.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <prometheus/text_serializer.h>
#include <string>

namespace inquest::web::site_test {
namespace {

using namespace std::chrono_literals;

/// What a node of two says that has one path, one device and one VM.
ReplyTexts small_cluster() {
    return {.status = R"({"time":"2026-12-20T00:00:10Z","version":"0.1.0","cluster":"lab",
                "node":"n1","quorate":true,"votes_together":2,"votes_needed":2,"armed":false,
                "isolated":false,"coordinator":"n1","maintenance":false,
                "lease_remaining_ms":9500,"lease":{"length_ms":10000},
                "watchdog":{"open":false,"fed":false,"reset_within_ms":null},
                "peers":[{"name":"n2","verdict":"lost","maintenance":true,"margin_ms":0}],
                "fence":[{"node":"n2","device":"bmc","from":"n1","ready":true,
                          "age_ms":1500,"slow":true},
                         {"node":"n2","device":"bmc","from":"n3","ready":false}],
                "fenceable":[{"node":"n2","state":"ready"}]})",
            .paths = R"({"paths":[{"name":"lan","kind":"udp","off":false,
                "local":{"good":true,"bond":null,"hca":null,"links":[{"name":"eth0",
                    "received_wrong":1,"received_dropped":2,"sent_wrong":3,"sent_dropped":4}]},
                "peers":[{"name":"n2","state":"silent","age_ms":2500,"loss":0.25,"flaps":3,
                          "detour":"ib",
                          "bus":{"up":false,"latency_us":250,"downs":1}}]}],
                "warnings":[{"cause":"speed","paths":["lan"]}],
                "lost_together":[{"paths":["lan","ib"],"together":4}]})",
            .vms = R"({"vms":[{"name":"db","state":"running","owner":"n1","epoch":3}],
                "rooms":[{"node":"n1","stranded":["db"]}]})",
            .counters = R"({"config":"00c0ffee","gaps":{"count":2,"total_us":1500000,
                "longest_us":1000000},"refused":{"forged":7},"events":{"unsaved":0,"lost":0},
                "bounds_us":[100,1000],
                "ledger":{"term":4,"applied":17,"writes":{"counts":[1,2,3],"sum_us":9000000}},
                "round_trips":[{"peer":"n2","path":"lan","kind":"udp",
                                "times":{"counts":[5,0,1],"sum_us":4000}}]})"};
}

std::string served(const std::vector<prometheus::MetricFamily>& families) {
    return prometheus::TextSerializer().Serialize(families);
}

std::string metrics_text(const ReplyTexts& texts) {
    return served(metrics_of(*picture_of(texts).value()));
}

incidents::Event fencing(Duration after, const std::string& facts) {
    return {.time = Wall(after), .kind = "agreed", .facts = "index=7 " + facts};
}

}  // namespace

TEST_SUITE("web") {
    TEST_CASE("a file of the page that cannot be read is missing, not empty") {
        std::string folder = std::filesystem::temp_directory_path() / "inquest-page-XXXXXX";
        REQUIRE(::mkdtemp(folder.data()) != nullptr);
        std::ofstream(folder + "/index.html") << "<p>";
        std::filesystem::create_symlink("gone.js", folder + "/page.js");
        const auto files = read_page(folder);
        CHECK(files.at("index.html").bytes == "<p>");
        CHECK_FALSE(files.contains("page.js"));
        std::filesystem::remove_all(folder);
    }

    TEST_CASE("a picture as metrics") {
        const std::string text = metrics_text(small_cluster());
        const std::string lines[] = {
            R"(inquest_node_info{cluster="lab",node="n1"} 1)",
            R"(inquest_config_info{hash="00c0ffee"} 1)",
            "inquest_quorate 1",
            "inquest_coordinator 1",
            "inquest_lease_remaining_seconds 9.5",
            R"(inquest_maintenance{node="n2"} 1)",
            R"(inquest_peer_verdict{peer="n2",verdict="lost"} 1)",
            R"(inquest_peer_verdict{peer="n2",verdict="alive"} 0)",
            R"(inquest_verdict_margin_seconds{peer="n2"} 0)",
            R"(inquest_fence_ready{node="n2",device="bmc"} 1)",
            R"(inquest_fence_probe_age_seconds{node="n2",device="bmc"} 1.5)",
            R"(inquest_fence_slow{node="n2",device="bmc"} 1)",
            R"(inquest_node_fenceable{node="n2",state="ready"} 1)",
            R"(inquest_vm_state{vm="db",state="running"} 1)",
            R"(inquest_vm_owner_info{vm="db",node="n1"} 1)",
            R"(inquest_vm_starts_total{vm="db"} 3)",
            R"(inquest_vm_homeless_if_lost{node="n1"} 1)",
            R"(inquest_path_up{peer="n2",path="lan",kind="udp"} 0)",
            R"(inquest_path_state{peer="n2",path="lan",kind="udp",state="silent"} 1)",
            R"(inquest_path_last_heard_timestamp_seconds{peer="n2",path="lan",kind="udp"} 1797)",
            R"(inquest_path_loss_ratio{peer="n2",path="lan",kind="udp"} 0.25)",
            R"(inquest_path_detour{peer="n2",path="lan",kind="udp"} 1)",
            R"(inquest_path_flaps_total{peer="n2",path="lan",kind="udp"} 3)",
            R"(inquest_path_local_up{path="lan",kind="udp"} 1)",
            R"(inquest_bus_link_up{peer="n2",path="lan"} 0)",
            R"(inquest_link_errors_total{link="eth0",direction="transmit"} 3)",
            R"(inquest_link_drops_total{link="eth0",direction="receive"} 2)",
            R"(inquest_path_warning{path="lan",cause="speed"} 1)",
            R"(inquest_path_warning{path="lan",cause="loss"} 0)",
            R"(inquest_lost_together_total{paths="lan,ib"} 4)",
            "inquest_scheduling_gap_seconds_total 1.5",
            R"(inquest_datagrams_refused_total{reason="forged"} 7)",
            "inquest_ledger_applied_index 17",
            R"(inquest_ledger_write_seconds_bucket{le="0.001"} 3)",
            "inquest_ledger_write_seconds_count 6",
            "inquest_ledger_write_seconds_sum 9",
            R"(inquest_path_rtt_seconds_bucket{peer="n2",path="lan",kind="udp",le="+Inf"} 6)",
        };
        for (const std::string& line : lines) {
            CAPTURE(line);
            CHECK(text.find("\n" + line) != std::string::npos);
        }
        // What is not known is left out, and not zero.
        CHECK(text.find("watchdog_timeout") == std::string::npos);
    }

    TEST_CASE("an RDMA port has a rate, unless the daemon is too old to report it") {
        const auto served_with = [](const std::string& rate) {
            ReplyTexts picture = small_cluster();
            const std::string none = R"("hca":null)";
            picture.paths.replace(
                picture.paths.find(none), none.size(),
                R"("hca":{"device":"mlx4_0","port":1,"up":true,"faults":{})" + rate + "}");
            return metrics_text(picture);
        };
        const std::string series =
            R"(inquest_hca_port_rate_bytes_per_second{device="mlx4_0",port="1"} )";
        const std::string text = served_with(R"(,"bytes_per_second":7000000000)");
        REQUIRE(text.find(series) != std::string::npos);
        CHECK(std::stod(text.substr(text.find(series) + series.size())) == 7e9);
        CHECK(served_with("").find(series) == std::string::npos);
    }

    TEST_CASE("a picture of another version is refused") {
        ReplyTexts wrong = small_cluster();
        wrong.counters = "{}";
        CHECK_THROWS_AS(metrics_text(wrong), nlohmann::json::exception);
        wrong.counters = "";
        CHECK_THROWS_AS(metrics_text(wrong), nlohmann::json::exception);
        wrong.status = "{}";
        CHECK_FALSE(picture_of(wrong).has_value());
    }

    TEST_CASE("a finding is due after the delay of its code, unless it is muted") {
        ReplyTexts texts = small_cluster();
        const auto serves = [&](const std::string& more, const std::string& line) {
            texts.findings = R"({"machine":[{"code":"run-full","subject":"n1"}],)" + more + "}";
            return metrics_text(texts).find(line) != std::string::npos;
        };
        const auto since = [](const std::string& time) {
            return R"("onsets":[{"topic":"run-full:n1","since":"2026-12-19T)" + time + R"(Z"}])";
        };
        const std::string labels = R"({code="run-full",subject="n1",severity="warning")";
        CHECK(serves(since("23:58:11"), "inquest_finding" + labels + R"(,muted="false"} 1)"));
        CHECK(serves(since("23:58:11"), "inquest_finding_due" + labels + "} 0"));
        CHECK(serves(since("23:58:10"), "inquest_finding_due" + labels + "} 1"));
        const std::string mute = R"("mutes":[{"code":"run-full","until":"2026-12-27T00:00:00Z"}])";
        CHECK(serves(mute, "inquest_finding" + labels + R"(,muted="true"} 1)"));
        CHECK_FALSE(serves(mute, "inquest_finding_due" + labels));
    }

    TEST_CASE("a silent inquestd is a critical item") {
        boost::asio::io_context io;
        Pictures pictures(io, "/nonexistent", "n1");
        std::string text;
        pictures.look([&](const Shown& shown) { text = pictures.health_json(shown); });
        io.run();
        const api::Health list = api::parse<api::Health>(text).value();
        CHECK(list.state == api::Severity::critical);
        CHECK(list.findings.at(0).code == "daemon-silent");
        CHECK_FALSE(list.findings.at(0).since.empty());
    }

    TEST_CASE("the counters of a VM that is gone end after a week") {
        Tallies tallies;
        const Wall begin{};
        tallies.expect_vm("gone", begin);
        tallies.expect_vm("stays", begin + 1h);
        tallies.forget_old_vms(begin + 7 * 24h);
        CHECK(served(tallies.metrics()).find("gone") == std::string::npos);
        CHECK(served(tallies.metrics()).find("stays") != std::string::npos);
    }

    TEST_CASE("failovers that would have been, and fencings with their time, are counted") {
        Tallies tallies;
        tallies.happened({.peer = "n3", .kind = "would-have-failed-over"});
        tallies.happened(fencing(1s, "fenced=n3 result=begun"));
        tallies.happened(fencing(3s, "fenced=n3 device=bmc result=failed"));
        tallies.happened(fencing(4s, "fenced=n3 result=begun"));
        tallies.happened(fencing(8s, "fenced=n3 device=pdu result=done"));
        tallies.happened(fencing(9s, ""));
        const std::string text = served(tallies.metrics());
        for (const char* line :
             {R"(inquest_would_have_failed_over_total{peer="n3"} 1)",
              R"(inquest_fence_attempts_total{device="bmc",node="n3",result="failed"} 1)",
              R"(inquest_fence_attempts_total{device="pdu",node="n3",result="done"} 1)",
              R"(inquest_fence_duration_seconds_count{node="n3"} 1)",
              R"(inquest_fence_duration_seconds_sum{node="n3"} 7)"}) {
            CAPTURE(line);
            CHECK(text.find(line) != std::string::npos);
        }
    }

    TEST_CASE("addresses are taken apart without trust") {
        CHECK(split_target("/api/events?since=5").path == "/api/events");
        CHECK(split_target("/api/events?since=5").query == "since=5");
        CHECK(split_target("/").query == "");
        struct Row {
            const char* text;
            std::optional<std::string> expect;
        };
        const Row rows[] = {
            {"n1", "n1"},          {"a%20b", "a b"},        {"%c3%a9", "\xc3\xa9"},
            {"%", std::nullopt},   {"%4", std::nullopt},    {"%zz", std::nullopt},
            {"%00", std::nullopt}, {"a\x7f", std::nullopt}, {"%0a", std::nullopt},
            {"%+1", std::nullopt},
        };
        for (const Row& row : rows) {
            CAPTURE(row.text);
            CHECK(decoded(row.text) == row.expect);
        }
        CHECK(seconds_of("since=60", "since") == std::optional<Duration>(60s));
        CHECK(seconds_of("a=b&since=60", "since") == std::optional<Duration>(60s));
        REQUIRE(seconds_of("", "since").has_value());
        CHECK_FALSE(seconds_of("", "since")->has_value());
        for (const char* wrong : {"since", "since=", "since=-1", "since=1x", "since=99999999999"}) {
            CAPTURE(wrong);
            CHECK_FALSE(seconds_of(wrong, "since").has_value());
        }
    }
}

}  // namespace inquest::web::site_test

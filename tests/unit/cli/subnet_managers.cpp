// What `doctor` makes of saquery's answers. They are shortened from saquery 44.0, which asked
// opensm 3.3.23 on a subnet of ibsim.
#include "heartbeat/cli/text/subnet_managers.hpp"

#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli::subnet_managers_test {
namespace {

std::string managers_at(const std::vector<int>& lids) {
    std::string text = "IsSM ports\n";
    for (const int lid : lids)
        text += "PortInfoRecord dump:\n\t\tEndPortLid.............." + std::to_string(lid) +
                "\n\t\tmaster_sm_base_lid......1\n\t\tcapability_mask.........0x50C04A\n";
    return text + "\nIsSMdisabled ports\n";
}

std::string node_record(const std::string& type, const std::string& guid, const std::string& name) {
    return "NodeRecord dump:\n\t\tnode_type..............." + type +
           "\n\t\tsys_guid................0x0000000000" + guid + "\n\t\tNodeDescription........." +
           name + "\n";
}

/// Only the first of these paths needs a check.
std::string checked(const std::optional<std::string>& managers) {
    const auto paths = *api::parse<api::Paths>(R"({"paths":[
        {"name":"a","local":{"hca":{"device":"mlx4_0","port":1,"layer":"InfiniBand","up":true}}},
        {"name":"b","local":{"hca":{"device":"mlx4_0","port":1,"layer":"InfiniBand","up":true}}},
        {"name":"c","local":{"hca":{"device":"mlx4_0","port":2,"layer":"InfiniBand","up":false}}},
        {"name":"d","local":{"hca":{"device":"mlx5_0","port":1,"layer":"Ethernet","up":true}}},
        {"name":"e","local":{"hca":null}}]})");
    const std::map<std::string, std::optional<std::string>> answers{
        {"-s", managers},
        {"5", std::nullopt},
        {"1", node_record("Channel Adapter", "100000", "n1")},
        {"2", node_record("Switch", "200000", "sw")},
        {"3", node_record("Channel Adapter", "100002", "n2")},
        {"4", node_record("Channel Adapter", "100000", "n1")}};
    const api::Checks checks =
        subnet_manager_checks(paths, [&](const std::vector<std::string>& words) {
            CHECK(words.at(1) == "mlx4_0");
            return answers.at(words.back());
        });
    REQUIRE(checks.size() == 1);
    return std::string(word(checks[0].state)) + ": " + checks[0].what;
}

}  // namespace

TEST_CASE("doctor: a subnet manager must outlive any one node") {
    CHECK(checked(managers_at({1})).starts_with("warning: runs only on n1;"));
    CHECK(checked(managers_at({1, 4})).starts_with("warning: runs only on n1;"));
    CHECK(checked(managers_at({1, 3})) == "ok: runs on n1 and n2");
    CHECK(checked(managers_at({2})) == "ok: runs on sw");
}

TEST_CASE("doctor: a dead subnet manager is told from a missing saquery") {
    CHECK(checked("Query SA failed: Connection timed out\n").starts_with("warning: none answers"));
    CHECK(checked("ibwarn: [9] sa_get_handle: No SM/SA found on port :1\n")
              .starts_with("warning: none answers"));
    CHECK(checked("").starts_with("ok: not checked"));
}

TEST_CASE("doctor: a saquery that hangs is a warning") {
    CHECK(checked(std::nullopt).starts_with("warning: `saquery` does not finish"));
    CHECK(checked(managers_at({1, 5})).starts_with("warning: `saquery` does not finish"));
}

}  // namespace inquest::cli::subnet_managers_test

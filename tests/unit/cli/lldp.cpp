// What a switch says of itself in LLDP, and what that makes of two paths. The first answer is
// lldpcli's own (1.0.16, Debian 12); the others are what nobody should send.
#include "heartbeat/cli/text/lldp.hpp"

#include "heartbeat/cli/text/reply.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace inquest::cli::lldp_test {
namespace {

constexpr const char* recorded = R"({"lldp": [{"interface": [{"name": "ea", "via": "LLDP",
 "rid": "1", "age": "0 day, 00:00:05", "chassis": [{"id": [{"type": "mac",
 "value": "96:69:a0:bc:70:e6"}], "name": [{"value": "vm"}], "descr": [{"value":
 "Debian GNU/Linux 12 (bookworm) Linux 6.18.44 #1 SMP PREEMPT_DYNAMIC x86_64"}],
 "mgmt-ip": [{"value": "fe80::1c86:e3ff:fec9:a983"}], "mgmt-iface": [{"value": "3"}],
 "capability": [{"type": "Bridge", "enabled": true}, {"type": "Router", "enabled": false},
 {"type": "Wlan", "enabled": false}, {"type": "Station", "enabled": false}]}],
 "port": [{"id": [{"type": "mac", "value": "96:69:a0:bc:70:e6"}], "descr": [{"value": "eb"}],
 "ttl": [{"value": "4"}]}]}]}]})";

/// eth0 hears switch 1, and so on.
std::string heard(const std::vector<std::pair<std::string, int>>& links) {
    std::string all;
    for (const auto& [link, number] : links)
        all += fmt::format(
            R"({}{{"name":"{}","chassis":[{{"id":[{{"type":"mac","value":"02:{}"}}],)"
            R"("name":[{{"value":"rack{}"}}]}}],"port":[{{"descr":[{{"value":"7"}}]}}]}})",
            all.empty() ? "" : ",", link, number, number);
    return R"({"lldp":[{"interface":[)" + all + "]}]}";
}

Json path(const std::string& name, const std::string& fate, const std::vector<std::string>& links) {
    Json below = Json::array();
    for (const std::string& link : links)
        below.push_back({{"name", link}, {"kind", link.starts_with("bond") ? "bond" : "card"}});
    return {{"name", name},
            {"fate", fate},
            {"local", {{"links", std::move(below)}}},
            {"peers", Json::array({{{"name", "n2"}}})}};
}

std::string told(const std::string& answer, const Json& paths) {
    std::string text;
    for (const api::Check& check : switch_checks(
             switch_ports(answer), {.paths = *api::parse<std::vector<api::Path>>(line(paths))}))
        text += std::string(word(check.state)) + " " + check.name + ": " + check.what + "\n";
    return text;
}

}  // namespace

TEST_CASE("lldp: a neighbour as lldpcli tells of it") {
    const auto ports = switch_ports(recorded);
    REQUIRE(ports.size() == 1);
    CHECK(ports[0].interface == "ea");
    CHECK(ports[0].chassis == "mac 96:69:a0:bc:70:e6");
    CHECK(ports[0].name == "vm");
    CHECK(ports[0].port == "eb");
}

TEST_CASE("lldp: which paths end at one switch, and whether cluster.toml knows") {
    struct Row {
        const char* why;
        std::string answer;
        Json paths;
        const char* finding;  ///< behind one line a path; empty: there is none
    };
    const auto two = [](const char* fate_a, const char* fate_b) {
        return Json::array({path("a", fate_a, {"eth0"}), path("b", fate_b, {"eth1"})});
    };
    const Row rows[] = {
        {"two switches, two fates", heard({{"eth0", 1}, {"eth1", 2}}), two("sw-a", "sw-b"), ""},
        {"one switch under two fates", heard({{"eth0", 1}, {"eth1", 1}}), two("sw-a", "sw-b"),
         "warning a and b: both end at the switch rack1 (mac 02:1), and cluster.toml says sw-a "
         "and sw-b: they fail together\n"},
        {"one switch, one fate: inquestd says so itself", heard({{"eth0", 1}, {"eth1", 1}}),
         two("sw-a", "sw-a"), ""},
        {"one fate, and two switches", heard({{"eth0", 1}, {"eth1", 2}}), two("core", "core"),
         "ok a and b: cluster.toml says core for both, and here they end at rack1 (mac 02:1) and "
         "rack2 (mac 02:2): if nothing else joins these, give each a `fate` of its own\n"},
        {"of one nothing is known", heard({{"eth0", 1}}), two("sw-a", "sw-b"), ""},
        {"a bond over two switches outlives each", heard({{"eth0", 1}, {"eth1", 2}, {"eth2", 1}}),
         Json::array({path("a", "x", {"bond0", "eth0", "eth1"}), path("b", "y", {"eth2"})}), ""},
        {"a bond whose legs all end at one does not",
         heard({{"eth0", 1}, {"eth1", 1}, {"eth2", 1}}),
         Json::array({path("a", "x", {"bond0", "eth0", "eth1"}), path("b", "y", {"eth2"})}),
         "warning a and b: both end at the switch rack1 (mac 02:1), and cluster.toml says x and "
         "y: they fail together\n"},
        {"a path that watches one of those legs is no second path",
         heard({{"eth0", 1}, {"eth1", 1}}),
         Json::array({path("a", "x", {"bond0", "eth0", "eth1"}), path("leg", "y", {"eth0"})}), ""},
        {"a cable with two neighbours ends nobody knows where",
         heard({{"eth0", 1}, {"eth0", 2}, {"eth1", 1}}), two("sw-a", "sw-b"), ""},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        std::string text = told(row.answer, row.paths);
        while (text.starts_with("ok switch of ")) text.erase(0, text.find('\n') + 1);
        CHECK(text == row.finding);
    }
}

TEST_CASE("lldp: a host at the other end is no switch") {
    const Json paths = Json::array({path("a", "x", {"eth0"}), path("b", "y", {"eth1"})});
    std::string peer = heard({{"eth0", 1}, {"eth1", 1}});
    for (std::size_t at = peer.find("rack1"); at != std::string::npos; at = peer.find("rack1"))
        peer.replace(at, 5, "n2.example.org");
    CHECK(told(peer, paths).empty());
    std::string station = recorded;
    station.replace(station.find("\"enabled\": true"), 15, "\"enabled\": false");
    CHECK(switch_ports(station).empty());
}

TEST_CASE("lldp: whatever a neighbour says, and lldpd with it, does no harm") {
    const std::string whole = recorded;
    for (std::size_t length = 0; length < whole.size(); ++length)
        CHECK(switch_ports(std::string_view(whole).substr(0, length)).empty());
    const char* nonsense[] = {
        "",
        "[]",
        R"({"lldp":7})",
        R"({"lldp":[[]]})",
        R"({"lldp":[{"interface":{"name":"eth0"}}]})",
        R"({"lldp":[{"interface":[7,null,{"name":"eth0","chassis":[]}]}]})",
        R"({"lldp":[{"interface":[{"name":"eth0","chassis":[{"id":[]}]}]}]})"};
    for (const char* text : nonsense) {
        CAPTURE(text);
        CHECK(switch_ports(text).empty());
    }
    const auto ports = switch_ports(
        R"({"lldp":[{"interface":[{"name":"eth0","chassis":[{"id":[
{"type":"local","value":"\u001b[2J"}],"name":[{"value":")" +
        std::string(100'000, 'x') + R"("}]}]}]}]})");
    REQUIRE(ports.size() == 1);
    CHECK(ports[0].chassis == "local ?[2J");
    CHECK(ports[0].name.size() <= 500);
    std::vector<std::pair<std::string, int>> many;
    for (int i = 0; i < 1000; ++i) many.emplace_back("eth" + std::to_string(i), i);
    CHECK(switch_ports(heard(many)).size() == 256);
}

}  // namespace inquest::cli::lldp_test

// Edits that scripts for release 0.1 make to the files that today's `inquest init` writes.
#include "heartbeat/config/reader.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::config::earlier_scripts_test {
namespace {

using namespace std::chrono_literals;

const std::string generated = "node = \"n1\"\ninterface.lan-a = 'eth0'\ninterface.lan-b = 'eth1'\n";

const std::string cluster = R"(cluster = "lab"
path = [{name = "lan-a", kind = "udp", fate = "sw-a"},
        {name = "lan-b", kind = "udp", fate = "sw-b"}]
node = [{name = "n1", id = 1, address = {lan-a = "192.0.2.1", lan-b = "198.51.100.1"}}]
)";

Complaints about(const Complaints& complaints, const std::string& key) {
    Complaints found;
    for (const Complaint& complaint : complaints) {
        if (complaint.key.starts_with(key)) found.push_back(complaint);
    }
    return found;
}

auto with_timing(const std::string& condemn_after, const std::string& boot_grace) {
    return read_cluster_alone(cluster + "[timing]\ncondemn_after = '" + condemn_after +
                              "'\nboot_grace = '" + boot_grace + "'\n");
}

}  // namespace

TEST_CASE("node.toml: an appended interface wins over the line of init, with a warning") {
    for (const std::string appended :
         {"[interface]\nlan-a = \"bond0\"\n", "\ninterface.lan-a = \"bond0\"\n",
          "\ninterface.lan-a = 'bond0'", "\r\ninterface = {lan-a = 'bond0'}\r\n"}) {
        INFO(appended);
        const auto config = read({generated + appended, cluster});
        REQUIRE(config.has_value());
        CHECK(config->interfaces[0].name == "bond0");
        CHECK(config->interfaces[1].name == "eth1");
        CHECK(config->interfaces[1].line == 3);
        const Complaints warnings = about(config->warnings, "interface");
        REQUIRE(warnings.size() == 1);
        CHECK(warnings[0].line == 5);
        CHECK(warnings[0].what == "overrides the interface in line 2");
    }
}

TEST_CASE("node.toml: repeating the interface of init is no cause for a warning") {
    const auto config = read(
        {generated + "[alerts]\nnotify = '/bin/page'\n[interface]\nlan-a = 'eth0'\n", cluster});
    REQUIRE(config.has_value());
    CHECK(about(config->warnings, "interface").empty());
    CHECK(config->notify == "/bin/page");
}

TEST_CASE("node.toml: other faults beside the lines of init are errors, in their own line") {
    for (const std::string appended :
         {"[interface]\nlan-a = eth0\n", "[interface]\n[interface]\n", "\ninterface = 'eth0'\n",
          "[interface]\nlan-c = 'eth2'\n", "interface.lan-a = 'a'\ninterface.lan-a = 'b'\n"}) {
        INFO(appended);
        const auto config = read({generated + appended, cluster});
        REQUIRE_FALSE(config.has_value());
        CHECK(config.error().front().file == "node.toml");
        CHECK(config.error().front().line == 5);
    }
}

TEST_CASE("cluster.toml: a boot_grace that release 0.1 accepted is raised to condemn_after") {
    for (const char* boot_grace : {"3s", "9999ms"}) {
        const auto config = with_timing("10s", boot_grace);
        REQUIRE(config.has_value());
        CHECK(config->cluster.timing.condemn_after == 10s);
        CHECK(config->cluster.timing.boot_grace == 10s);
        CHECK(about(config->warnings, "timing.boot_grace").size() == 1);
    }
    CHECK(about(with_timing("10s", "10s").value().warnings, "timing").empty());
    CHECK_FALSE(with_timing("10s", "2999ms").has_value());
    CHECK_FALSE(with_timing("11s", "5s").has_value());
}

TEST_CASE("cluster.toml: a file without `watchdog` gets one that outlasts condemn_after") {
    CHECK(with_timing("3s", "30s").value().cluster.timing == Timing{});
    CHECK(with_timing("5500ms", "30s").value().cluster.timing.watchdog == 15s);
    CHECK(with_timing("10s", "30s").value().cluster.timing == Timing::founding());
    CHECK(with_timing("1h", "1h").value().cluster.timing.watchdog == 23s);
    const auto named =
        read_cluster_alone(cluster + "[timing]\ncondemn_after = '10s'\nwatchdog = '10s'\n");
    const auto fast =
        read_cluster_alone(cluster + "[timing]\ncondemn_after = '10s'\nlease = '10s'\n");
    CHECK(fast.value().cluster.timing.watchdog == 10s);
    CHECK(named.value().cluster.timing.watchdog == 10s);
}

}  // namespace inquest::config::earlier_scripts_test

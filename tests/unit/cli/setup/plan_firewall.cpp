// The firewall's line of a plan, and the rules for plain nftables.
#include "heartbeat/cli/setup/plan/plan_firewall.hpp"

#include "heartbeat/cli/setup/steps/host_firewall.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::setup::plan_firewall_test {

TEST_CASE("firewall: a plan opens ufw, and shows the rules for nftables") {
    std::vector<Facts> nodes;
    for (const char* firewall : {"ufw", "nftables", ""}) {
        const std::string last = std::to_string(nodes.size() + 1);
        nodes.push_back({.name = "n" + last, .firewall = firewall});
        nodes.back().networks = {{"lan-a", "192.0.2." + last, "255.255.255.0", "sw-a", "eno1"}};
        nodes.back().features["live_migration"] = false;
    }
    Plan plan = make_plan(nodes).value();
    plan.opens_firewall = true;
    CHECK(firewall_phrases(plan) == Names{"ufw: add rules for UDP 7740,7741,7742, TCP 16514",
                                          "open nftables on n2 yourself"});
    const std::set<std::string> rules = nftables_rules(plan);
    CHECK(Names(rules.begin(), rules.end()) ==
          Names{"ip saddr 192.0.2.0/24 tcp dport { 16514 } accept",
                "ip saddr 192.0.2.0/24 udp dport { 7740, 7741, 7742 } accept"});
}

TEST_CASE("firewall: the source of a rule is the subnet, or else the address") {
    CHECK(subnet_source("192.0.2.70", "255.255.255.192") == "192.0.2.64/26");
    CHECK(subnet_source("2001:db8::7", "ffff:ffff:ffff:ffff::") == "2001:db8::/64");
    CHECK(subnet_source("192.0.2.70", "255.255.255.255") == "192.0.2.70");
    CHECK(subnet_source("192.0.2.70", "") == "192.0.2.70");
}

}  // namespace inquest::cli::setup::plan_firewall_test

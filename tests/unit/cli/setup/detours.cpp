// Which paths setup proposes for detours, the advice where Ceph has none, and the firewalls' rules.
#include "heartbeat/cli/commands/stand_ins.hpp"
#include "heartbeat/cli/setup/plan/plan_answers.hpp"
#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/steps/host_firewall.hpp"
#include "heartbeat/cli/setup/steps/proxmox_rules.hpp"
#include "heartbeat/config/defaults.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::setup::detours_test {
namespace {

constexpr const char* on_lan = "192.0.2.1";
constexpr const char* on_ib = "198.51.100.1";

ClusterState lan_and_ib() {
    ClusterState state;
    state.name = "prod";
    state.generation = 1;
    state.level = 5;
    state.armed = Armed::yes;
    state.paths = {{"lan", PathKind::udp, "sw-a"},
                   {"ib", PathKind::rdma, "sw-b"},
                   {"leg", PathKind::l2, "sw-c"}};
    state.members = {{.id = MemberId(1), .name = "n1"}};
    state.members[0].join_state = AgreedMember::JoinState::joined;
    state.members[0].addresses = {{PathId(0), on_lan}, {PathId(1), on_ib}};
    return state;
}

TEST_CASE("detours: only storage traffic on the guests' network needs a yes of its own") {
    ClusterState state = lan_and_ib();
    CHECK(stand_ins(state, {{on_ib}, {on_lan}}).plain == Names{"ib"});
    CHECK(stand_ins(state, {{on_ib}, {on_lan}}).exposing == Names{"lan"});
    CHECK(stand_ins(state, {{}, {on_lan}}).exposing == Names{"lan"});
    CHECK(stand_ins(state, {{}, {on_lan, on_ib}}).exposing == Names{"lan", "ib"});
    CHECK(stand_ins(state, {{on_lan}, {on_lan}}).plain == Names{"lan", "ib"});
    CHECK(stand_ins(state, {{on_ib}, {}}).plain == Names{"lan", "ib"});
    CHECK(config::assumed_keys().contains("detours"));
    CHECK_FALSE(config::is_proposed("detour_storage"));

    SUBCASE("one switch") { state.paths[1].fate = "sw-a"; }
    SUBCASE("a path is off") { state.paths[1].admin = Switched::off; }
    SUBCASE("an older release") { state.level = 4; }
    SUBCASE("fencing at a switch port") {
        state.devices = {{.name = "sw", .agent = "fence_ifmib", .proves = FenceProof::storage}};
    }
    CHECK(stand_ins(state, {}).plain.empty());
    CHECK(storage_detour_checks(state, {on_ib}).empty());
}

TEST_CASE("detours: a second run keeps the choice of the cluster") {
    for (const Names& chosen : {Names{}, Names{"ib"}, Names{"lan", "ib"}}) {
        Facts facts{.name = "n1", .cluster = "prod", .id = 1, .state = lan_and_ib()};
        facts.guest_addresses = {on_lan};
        facts.state->recovery = RecoveryPolicy{.detour_over = chosen};
        const Plan plan = make_plan({facts}).value();
        CHECK(is_on(plan, "detours") == !chosen.empty());
        CHECK(is_on(plan, "detour_storage") == (chosen.size() == 2));
        const Keys answers = answers_of(plan, plan.nodes[0]);
        CHECK_FALSE(answers.contains("detours"));
        CHECK_FALSE(answers.contains("detour_storage"));
    }
}

TEST_CASE("detours: Ceph behind one switch is advice until its remedy is followed") {
    ClusterState state = lan_and_ib();
    state.recovery = RecoveryPolicy{.detour_over = {"ib"}};
    const api::Checks checks = storage_detour_checks(state, {on_ib});
    REQUIRE(checks.size() == 1);
    CHECK(checks[0].code == "storage-no-detour");
    CHECK(checks[0].subject == "ib");
    CHECK(checks[0].remedy.starts_with(R"(add "lan" to `detour_over`)"));
    CHECK(storage_detour_checks(state, {"198.51.100.200"}).empty());

    SUBCASE("the remedy") { state.recovery->detour_over.emplace_back("lan"); }
    SUBCASE("two switches") { state.paths[1].fate = "bond-a"; }
    CHECK(storage_detour_checks(state, {on_ib}).empty());
}

TEST_CASE("detours: Proxmox's rules for one interface get copies for a member's address") {
    Json present = Json::parse(R"([
        {"type":"in","action":"ACCEPT","enable":1,"iface":"ib0","macro":"Ceph"},
        {"type":"in","action":"ACCEPT","enable":1,"iface":"ib0","proto":"tcp","dport":"22",
         "source":"203.0.113.7,198.51.100.0/24"},
        {"type":"in","action":"ACCEPT","enable":0,"iface":"ib0","macro":"HTTP"},
        {"type":"in","action":"DROP","enable":1,"iface":"ib0"},
        {"type":"in","action":"ACCEPT","enable":1,"iface":"ib0","source":"203.0.113.0/24,::1"},
        {"type":"out","action":"ACCEPT","enable":1,"iface":"ib0"},
        {"type":"in","action":"ACCEPT","enable":1,"iface":"vmbr0","macro":"DNS"}])");
    const auto rules = unbound_rules(present, "ib0", on_ib);
    REQUIRE(rules.size() == 2);
    CHECK(rule_text(rules[0]) == "IN Ceph(ACCEPT) -source 198.51.100.1");
    CHECK(rule_text(rules[1]) == "IN ACCEPT -source 198.51.100.1 -p tcp -dport 22");
    CHECK(rule_command(rules[0]) == Names{"pvesh", "create", "/cluster/firewall/rules", "--type",
                                          "in", "--action", "ACCEPT", "--macro", "Ceph", "--source",
                                          on_ib, "--enable", "1", "--comment", "Inquest"});
    present[0]["source"] = on_ib;
    CHECK_FALSE(is_rule_among(present, rules[0]));
    present[0].erase("iface");
    CHECK(is_rule_among(present, rules[0]));
}

TEST_CASE("detours: ufw's rules for one interface get copies for its subnet, once") {
    const PortOpening opening{.source = "198.51.100.0/24", .interface = "ib0"};
    const std::string added =
        "Added user rules (see 'ufw status' for running firewall):\n"
        "ufw allow in on ib0 to any port 3300 proto tcp comment 'from Ceph'\n"
        "ufw allow in on ib0 from 198.51.100.2 to any app 'Ceph OSD'\n"
        "ufw deny in on ib0\nufw allow in on eth0\n";
    const auto commands = ufw_detour_commands(added, opening);
    REQUIRE(commands.size() == 2);
    CHECK(commands[0] == Names{"ufw", "allow", "from", "198.51.100.0/24", "to", "any", "port",
                               "3300", "proto", "tcp", "comment", "Inquest"});
    CHECK(commands[1] == Names{"ufw", "allow", "from", "198.51.100.2", "to", "any", "app",
                               "Ceph OSD", "comment", "Inquest"});
    CHECK(
        ufw_detour_commands(
            added + "ufw allow from 198.51.100.0/24 to any port 3300 proto tcp comment 'Inquest'\n",
            opening)
            .size() == 1);
}

TEST_CASE("detours: a copy of ufw's rule admits no source outside the path") {
    const auto copied_source = [](const std::string& rest) {
        const auto commands = ufw_detour_commands(
            "ufw allow in on ib0 " + rest, {.source = "198.51.100.0/25", .interface = "ib0"});
        return commands.empty() ? "" : commands[0].at(3);
    };
    CHECK(copied_source("from 203.0.113.0/24 to any port 22") == "");
    CHECK(copied_source("from 198.51.100.0/24 to any port 22") == "198.51.100.0/25");
    CHECK(copied_source("from any port 53") == "198.51.100.0/25");
    CHECK(copied_source("log from 198.51.100.2") == "198.51.100.2");
}

}  // namespace
}  // namespace inquest::cli::setup::detours_test

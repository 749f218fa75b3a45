// Four nodes of Proxmox VE with a bond and InfiniBand: from the kernel's messages to their answers.
#include "heartbeat/cli/arguments/placed_address.hpp"
#include "heartbeat/cli/setup/plan/plan_answers.hpp"
#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/plan/plan_text.hpp"
#include "heartbeat/cli/setup/questions.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/setup/survey.hpp"
#include "tests/unit/netmon/drivers.hpp"
#include "tests/unit/netmon/rdma_sysfs.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <iostream>
#include <sstream>

namespace inquest::cli::setup::chassis_test {
namespace {

/// One guest runs, behind the bridge of its firewall.
Hardware server(const std::string& number, const netmon::BondSaid& bond) {
    using netmon::add_link;
    using netmon::virtual_link;
    Hardware hardware;
    netmon::Table& table = hardware.network;
    add_link(table, netmon::LinkMessage(1, "lo", netmon::up_and_running), "127.0.0.1");
    add_link(table, netmon::leg_message(2, "eno1", netmon::up_and_running, {.bond = 5}));
    add_link(table, netmon::leg_message(3, "eno2", netmon::up_and_running, {.bond = 5}));
    add_link(table, netmon::ipoib_message(4, "ibp1s0", netmon::first_guid), "198.51.100." + number);
    add_link(table, netmon::bond_message(5, "bond0", bond).put(IFLA_MASTER, 6U));
    add_link(table, netmon::vlan_aware_bridge(6, "vmbr0"), "192.0.2." + number);
    add_link(table, netmon::vlan_aware_bridge(6, "vmbr0"), "fe80::" + number);
    add_link(table, virtual_link(7, "tap100i0", "tun").put(IFLA_MASTER, 8U));
    add_link(table, virtual_link(8, "fwbr100i0", "bridge"));
    add_link(table, virtual_link(9, "fwpr100p0", "veth").put(IFLA_LINK, 10U).put(IFLA_MASTER, 6U));
    add_link(table, virtual_link(10, "fwln100i0", "veth").put(IFLA_LINK, 9U).put(IFLA_MASTER, 8U));
    const netmon::RdmaSysfs sysfs;
    sysfs.add_mlx4_infiniband(1, netmon::first_guid);
    hardware.rdma = sysfs.ports();
    return hardware;
}

std::vector<Facts> surveyed(const netmon::BondSaid& bond) {
    std::vector<Facts> all;
    for (const std::string& number : Names{"1", "2", "3", "4"}) {
        Facts facts{.name = "pve" + number, .cluster = "prod"};
        add_networks(server(number, bond),
                     {{"vmbr0", "192.0.2." + number, "255.255.255.0"},
                      {"ibp1s0", "198.51.100." + number, "255.255.255.0"}},
                     facts);
        facts.bmc = bmc_address_in(
            "IP Address Source       : Static Address\nIP Address              : 203.0.113." +
            number + "\n");
        facts.watchdogs = {{"iTCO_wdt", false, true, 10}, {"watchdog-mux", false, true, 141}};
        for (const char* key :
             {"ceph", "ceph_timers", "announce_panics", "guard_by_tag", "proxmox_page"})
            facts.features[key] = false;
        facts.can_notify_proxmox = true;
        all.push_back(decode_facts(encode_facts(facts, "")).value());
    }
    return all;
}

Facts with_roce(const std::string& number) {
    Hardware hardware;
    netmon::add_link(hardware.network, netmon::ethernet_port(2, "eno1", "0000:00:1f.6"),
                     "192.0.2." + number);
    netmon::add_link(hardware.network, netmon::ethernet_port(3, "eno2", "0000:3b:00.0"),
                     "198.51.100." + number);
    const netmon::RdmaSysfs sysfs;
    sysfs.add_mlx5_roce("eno2");
    hardware.rdma = sysfs.ports();
    Facts facts{.name = "n" + number, .bmc = "203.0.113." + number};
    add_networks(hardware,
                 {{"eno1", "192.0.2." + number, "255.255.255.0"},
                  {"eno2", "198.51.100." + number, "255.255.255.0"}},
                 facts);
    return facts;
}

/// Standard input, while it lives. One question too many stops the setup.
class Typing {
 public:
    explicit Typing(const std::string& lines) : typed_(lines), before_(std::cin.rdbuf(&typed_)) {}
    Typing(const Typing&) = delete;
    Typing(Typing&&) = delete;
    Typing& operator=(const Typing&) = delete;
    Typing& operator=(Typing&&) = delete;
    ~Typing() { std::cin.rdbuf(before_); }

 private:
    std::stringbuf typed_;
    std::streambuf* before_;
};

/// The questions: one switch, the IPMI user, four passwords, and the plan.
Plan accepted(const std::vector<Facts>& nodes, const std::string& changes = "") {
    Plan plan = make_plan(nodes).value();
    CHECK(cards_of_unknown_switches(plan) == Names{"eno1", "eno2"});
    const Typing typing("yes\nADMIN\none\ntwo\nthree\nfour\n" + changes + "yes\n");
    complete_plan(plan);
    REQUIRE(agree_on_plan(plan));
    return plan;
}

TEST_CASE("a chassis with active-backup bonds gets a path on each leg") {
    const Plan plan = accepted(surveyed({.active = 2}));
    CHECK(std::ranges::count(plan_text(plan), '\n') < 24);
    const std::string paths = answers_of(plan, plan.nodes[0]).at("paths");
    CHECK(
        paths ==
        "ib-a=rdma:198.51.100.1@sw-a lan-a=192.0.2.1@sw-b leg-a=dev:eno1@sw-b leg-b=dev:eno2@sw-b");
    CHECK(parse_addresses(items_of(paths)).value().front().kind == PathKind::rdma);
    CHECK(plan.nodes[3].addresses == Keys{{"ib-a", "198.51.100.4"},
                                          {"lan-a", "192.0.2.4"},
                                          {"leg-a", "dev:eno1"},
                                          {"leg-b", "dev:eno2"}});
    CHECK(plan.nodes[3].bmc ==
          Keys{{"bmc.address", "203.0.113.4"}, {"bmc.user", "ADMIN"}, {"bmc.password", "four"}});
    const auto read = parse_answers("-", answers_text(answers_of(plan, plan.nodes[3]))).value();
    for (const char* key : {"arm", "ceph", "mend_bonds", "detours", "migrate_over_rdma",
                            "forbid_sleep", "plan.self_level"})
        CHECK(read.at(key).text == "yes");
    CHECK(read.at("watchdog").text == "iTCO_wdt");
    CHECK_FALSE(read.contains("long_lease"));
}

TEST_CASE("a plan promises no mending for LACP, or beside the kernel's ARP monitor") {
    const Plan plan = accepted(surveyed({.mode = BOND_MODE_8023AD}));
    CHECK(answers_of(plan, plan.nodes[0]).at("paths") ==
          "ib-a=rdma:198.51.100.1@sw-a lan-a=192.0.2.1@sw-b");
    CHECK(ends_armed(plan));
    CHECK_FALSE(is_on(plan, "mend_bonds"));
    CHECK_FALSE(is_on(accepted(surveyed({.miimon = 0, .arp_interval = 200})), "mend_bonds"));
}

TEST_CASE("Ceph on InfiniBand takes a detour past the guests only after a yes of its own") {
    std::vector<Facts> nodes = surveyed({.active = 2});
    CHECK(nodes[0].guest_addresses.contains("192.0.2.1"));
    CHECK_FALSE(nodes[0].guest_addresses.contains("198.51.100.1"));
    nodes[0].ceph_addresses = {"198.51.100.1", "198.51.100.2"};
    const std::string row = "detour storage traffic (NOT encrypted) over lan-a\n";

    const Plan declined = accepted(nodes, "\n");
    CHECK(plan_text(declined).find("  do not " + row) != std::string::npos);
    Keys answers = answers_of(declined, declined.nodes[1]);
    CHECK(answers.at("plan.detours") == "ib-a");
    CHECK_FALSE(answers.contains("detour_storage"));

    const Plan agreed = accepted(nodes, "yes\n");
    CHECK(plan_text(agreed).find("  " + row) != std::string::npos);
    answers = answers_of(agreed, agreed.nodes[1]);
    CHECK(answers.at("detour_storage") == "yes");
    CHECK(answers.at("plan.detour_storage") == "lan-a");
}

TEST_CASE("a plan says that it leaves InfiniBand out") {
    std::vector<Facts> nodes = surveyed({});
    nodes[0].networks[0].is_recommended = false;
    CHECK(plan_text(make_plan(nodes).value()).find("ib-a (InfiniBand) is NOT used") !=
          std::string::npos);
}

TEST_CASE("a plan takes only an address that the node has, and only for one path") {
    Plan plan = accepted(surveyed({}), "2\nlan-a\n\nyes\n\n192.0.2.22\n\n\n\n");
    CHECK(plan.nodes[1].addresses.at("lan-a") == "192.0.2.2");
    plan.paths[0].is_used = true;
    plan.nodes[1].addresses["ib-a"] = "192.0.2.2";
    CHECK(fault_of(plan) == "pve2 has 192.0.2.2 on two paths: change line 2");
}

TEST_CASE("a plan takes a path by hand, and finds the other nodes on it") {
    std::vector<Facts> nodes = surveyed({});
    for (Facts& facts : nodes) {
        facts.networks[0].is_rdma = false;
        facts.networks[0].is_recommended = false;
    }
    const Plan plan = accepted(nodes, "2\nlan-a roce=rdma:198.51.100.1\n\nsw-z\n\n");
    CHECK(answers_of(plan, plan.nodes[0]).at("paths") ==
          "lan-a=192.0.2.1@sw-a roce=rdma:198.51.100.1@sw-z");
    CHECK(plan.nodes[3].addresses.at("roce") == "198.51.100.4");
}

TEST_CASE("a RoCE port becomes an RDMA path by hand, also in the plan of one node") {
    for (const auto& nodes : {std::vector{with_roce("1")},
                              std::vector{with_roce("1"), with_roce("2"), with_roce("3")}}) {
        for (const std::string& name : Names{"roce", "lan-b"}) {
            Plan plan = make_plan(nodes).value();
            CHECK(answers_of(plan, plan.nodes[0]).at("paths") ==
                  "lan-a=192.0.2.1@sw-a lan-b=198.51.100.1@sw-b");
            const Typing typing("2\nlan-a " + name + "=rdma:198.51.100.1\n\n\n\nyes\n");
            REQUIRE(agree_on_plan(plan));
            const Keys answers = answers_of(plan, plan.nodes[0]);
            CHECK(answers.at("paths") ==
                  "lan-a=192.0.2.1@sw-a " + name + "=rdma:198.51.100.1@sw-b");
            CHECK(answers.at("migrate_over_rdma") == "yes");
            CHECK(addresses_on(plan, name).size() == nodes.size());
        }
    }
}

TEST_CASE("a witness in the subnet of a RoCE path stays off that path") {
    Plan plan = make_plan({with_roce("1"), with_roce("2")}).value();
    const Typing typing("11\nn3\n2\nlan-a roce=rdma:198.51.100.1\n\n\n\nyes\n");
    REQUIRE(agree_on_plan(plan, [](const std::string&) { return with_roce("3"); }));
    CHECK(plan.nodes[1].addresses.at("roce") == "198.51.100.2");
    CHECK(plan.invited.at(0).addresses == Keys{{"lan-a", "192.0.2.3"}});
}

TEST_CASE("an appliance's answer file needs no cards and no prefixes, and its own are checked") {
    wire::JoinToken token{.member = MemberId(3)};
    token.cluster.paths = {{"lan-a", PathKind::udp, "sw-a"}, {"lan-b", PathKind::udp, "sw-b"}};
    token.cluster.members = {{.id = MemberId(3),
                              .name = "w1",
                              .addresses = {{PathId(0), "192.0.2.3"}, {PathId(1), "2001:db8::3"}}}};
    const auto settings_of = [&](const Keys& written) {
        AnswerFile file("");
        file.add_answers(written);
        const auto answer = [&](const Question& one) { return file.answer(one); };
        return appliance_network(token, {"ens3", "ens4"}, answer).settings;
    };
    CHECK(settings_of({{"network.gateway", "192.0.2.254"}}) ==
          Keys{{"ens3", "Address=192.0.2.3/24\nGateway=192.0.2.254\n"},
               {"ens4", "Address=2001:db8::3/64\n"}});
    CHECK_THROWS_AS(settings_of({{"network.card.lan-a", "eth9"}}), Stop);
    CHECK_THROWS_AS(settings_of({{"network.prefix.lan-a", "33"}}), Stop);
}

TEST_CASE("the trust in one node's mux is shown, and can be withdrawn") {
    std::vector<Facts> nodes = surveyed({});
    for (Facts& facts : nodes) facts.watchdog = {"watchdog-mux", true, false, 141};
    const Plan plan = accepted(nodes, "4\npve1\n\nno\n");
    CHECK(plan_text(plan).find("pve4: watchdog-mux (trusted)") != std::string::npos);
    CHECK(answers_of(plan, plan.nodes[0]).at("replace_watchdog") == "yes");
    CHECK(answers_of(plan, plan.nodes[0]).at("trust_watchdog") == "no");
    CHECK_FALSE(answers_of(plan, plan.nodes[1]).contains("replace_watchdog"));
}

TEST_CASE("the mux does not inherit the trust in a board's watchdog that has failed") {
    Plan plan = accepted(surveyed({}));
    const Typing typing("\nno\n");
    replace_failed_watchdog(plan, plan.nodes[0], "");
    replace_failed_watchdog(plan, plan.nodes[1], plan.nodes[0].watchdog.name);
    CHECK(answers_of(plan, plan.nodes[1]).at("watchdog") == "watchdog-mux");
    CHECK(answers_of(plan, plan.nodes[1]).at("trust_watchdog") == "no");
    CHECK(watchdog_counts(plan, plan.nodes[2]));
}

}  // namespace
}  // namespace inquest::cli::setup::chassis_test

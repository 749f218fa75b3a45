// From the facts of the nodes to the plan, its screen and each node's answers.
#include "heartbeat/cli/setup/plan/plan.hpp"

#include "heartbeat/cli/setup/plan/earlier_answers.hpp"
#include "heartbeat/cli/setup/plan/plan_answers.hpp"
#include "heartbeat/cli/setup/plan/plan_firewall.hpp"
#include "heartbeat/cli/setup/plan/plan_forecast.hpp"
#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/plan/plan_text.hpp"
#include "heartbeat/cli/setup/plan/token_choices.hpp"
#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"

#include <doctest/doctest.h>

#include <sstream>

namespace inquest::cli::setup::plan_test {
namespace {

using Entry = PlannedNode::Entry;

/// A node of Proxmox VE with a bond, InfiniBand and Ceph.
Facts bare(int number) {
    const std::string last = std::to_string(number);
    Facts facts{.name = "n" + last, .cluster = "prod", .bmc = "192.0.2.10" + last};
    facts.networks = {{"lan-a", "192.0.2." + last, "255.255.255.0", "bond-a", "vmbr0"},
                      {"leg-a", "dev:eno1", "", "sw-a", "eno1"},
                      {"leg-b", "dev:eno2", "", "sw-b", "eno2"},
                      {"ib-a", "198.51.100." + last, "255.255.255.0", "sw-c", "ib0", true}};
    facts.watchdogs = {{"watchdog-mux", false, true, 141}};
    for (const char* key :
         {"ceph", "ceph_timers", "announce_panics", "mend_bonds", "guard_by_tag", "proxmox_page"})
        facts.features[key] = false;
    facts.can_notify_proxmox = true;
    return facts;
}

ClusterState armed_three() {
    ClusterState state;
    state.name = "prod";
    state.generation = 1;
    state.level = 4;
    state.armed = Armed::yes;
    state.paths = {{"front", PathKind::udp, "sw-a", 7740}};
    for (std::uint16_t id = 1; id <= 3; ++id) {
        AgreedMember& one = state.members.emplace_back();
        one.id = state.newest_id = MemberId(id);
        one.name = "n" + std::to_string(id);
        one.join_state = AgreedMember::JoinState::joined;
        one.addresses = {{PathId(0), "192.0.2." + std::to_string(id)}};
        FenceDevice& bmc = state.devices.emplace_back();
        bmc.name = bmc.secrets = "bmc-" + one.name;
        one.fence.levels = {FenceLevel{{.device = bmc.name}},
                            FenceLevel{{.kind = FenceMethod::Kind::self_fencing}}};
    }
    return state;
}

Facts member(std::uint16_t id, const ClusterState& state = armed_three()) {
    Facts facts = bare(id);
    facts.id = id;
    facts.state = state;
    facts.watchdog = {"watchdog-mux", true, false, 141};
    facts.fence_secrets = {"bmc-n1", "bmc-n2", "bmc-n3"};
    return facts;
}

Plan planned(const std::vector<Facts>& nodes) {
    Plan plan = make_plan(nodes).value();
    for (PlannedNode& node : plan.nodes) {
        if (node.is_new())
            node.bmc = {{"bmc.address", node.facts.bmc}, {"bmc.password", "let-me-in"}};
    }
    return plan;
}

std::string refusal(const std::vector<Facts>& nodes) {
    const auto plan = make_plan(nodes);
    return plan ? fault_of(*plan) : plan.error();
}

bool has(const std::string& whole, const char* part) {
    return whole.find(part) != std::string::npos;
}

TEST_CASE("the plan of four nodes in a chassis fits one screen with its question") {
    const std::string screen = plan_text(planned({bare(1), bare(2), bare(3), bare(4)}));
    CAPTURE(screen);
    std::istringstream lines(screen);
    int count = 0;
    for (std::string one; std::getline(lines, one); ++count) CHECK(one.size() < 80);
    CHECK(count < 24);
    CHECK(has(screen, "198.51.100.1 .2 .3 .4"));
    CHECK(has(screen, "may run a VM twice"));
    CHECK_FALSE(has(screen, "let-me-in"));
}

TEST_CASE("the wizard reads the founder's answers, and any password") {
    const Plan plan = planned({bare(1), bare(2), bare(3)});
    Keys given = answers_of(plan, plan.nodes[0]);
    given["bmc.password"] = R"( a"b\c'#ä)";
    const Answers read = parse_answers("-", answers_text(given)).value();
    CHECK(read.at("bmc.password").text == given["bmc.password"]);
    CHECK(read.at("paths").text ==
          "lan-a=192.0.2.1@bond-a leg-a=dev:eno1@sw-a leg-b=dev:eno2@sw-b "
          "ib-a=rdma:198.51.100.1@sw-c");
    for (const char* key : {"arm", "ceph", "mend_bonds", "proxmox_page"})
        CHECK(read.at(key).text == "yes");
    CHECK(read.at("firewall").text == "no");
    CHECK(read.at("trust_watchdog").text == "no");
    CHECK_FALSE(read.contains("ceph_timers"));
}

TEST_CASE("a path is found by its subnet, whatever the cards are called") {
    Facts other = bare(2);
    std::swap(other.networks[0].name, other.networks[3].name);
    other.networks[1].address = "dev:eno2";
    other.networks[2].address = "dev:eno3";
    CHECK(planned({bare(1), other}).nodes[1].addresses == Keys{{"lan-a", "192.0.2.2"},
                                                               {"ib-a", "198.51.100.2"},
                                                               {"leg-a", "dev:eno2"},
                                                               {"leg-b", "dev:eno3"}});
    other.networks.pop_back();
    CHECK_FALSE(planned({bare(1), other}).paths.back().is_used);
    CHECK(has(plan_text(planned({bare(1), other, bare(3)})), "NOT on n2"));
    other.networks[0].address = "203.0.113.2";
    CHECK(has(refusal({bare(1), other, bare(3)}), "n2 shares no network"));
}

TEST_CASE("arming is not proposed for a cluster that would be worse off") {
    CHECK_FALSE(ends_armed(planned({bare(1), bare(2)})));
    Plan plan = planned({bare(1), bare(2), bare(3)});
    plan.paths.back().is_used = false;
    share_one_switch(plan);
    CHECK(is_on(plan, "long_lease"));
    CHECK(ends_armed(plan));
    plan.choices["ceph"] = false;
    CHECK(has(arming_gap(plan), "only switch"));
    plan.nodes[2].bmc = {{"bmc.address", "none"}};
    CHECK(arming_gap(plan) == "n3 has no fence device");
    CHECK_FALSE(ends_armed(plan));
}

/// Whole seconds, for n1.
std::int64_t outage(const Plan& plan, forecast::Fault fault) {
    return planned_forecast(plan).nodes.front().after(fault).length.value() / 1s;
}

TEST_CASE("the short lease is an offer, for independent switches and a board's watchdog") {
    Plan plan = planned({bare(1), bare(2), bare(3)});
    plan.choices["ceph"] = false;
    for (PlannedNode& node : plan.nodes) node.watchdog = {"IPMI", true, false, 23, 2};
    CHECK(has(plan_text(plan), "do not shorten the lease"));
    CHECK(has(plan_text(plan), "power and BMC gone: 54 s"));
    plan.choices["short_lease"] = true;
    CHECK(answers_of(plan, plan.nodes[0]).at("short_lease") == "yes");
    CHECK(has(plan_text(plan), "power and BMC gone: 18 s"));
    SUBCASE("one switch") {
        plan.paths.back().is_used = false;
        share_one_switch(plan);
    }
    SUBCASE("watchdog-mux") { plan.nodes[1].watchdog = bare(2).watchdogs[0]; }
    SUBCASE("a slow reset") { plan.nodes[1].facts.bears_short_lease = false; }
    SUBCASE("no trust") { plan.nodes[1].watchdog.counts = false; }
    SUBCASE("slow timing") { plan.nodes[1].facts.is_virtual = true; }
    CHECK_FALSE(is_on(plan, "short_lease"));
}

TEST_CASE("the plan promises a fast panic only for the nodes that can announce one") {
    using forecast::Fault;
    Plan plan = planned({bare(1), bare(2), bare(3)});
    for (PlannedNode& node : plan.nodes) node.facts.networks[3].panic_obstacle = "IPoIB";
    CHECK(outage(plan, Fault::panic) < outage(plan, Fault::hang));
    plan.nodes[0].facts.networks[0].panic_obstacle = "a bridge";
    CHECK(has(plan_text(plan), "kernel panic of n2 and n3 only"));
    CHECK(outage(plan, Fault::panic) == outage(plan, Fault::hang));
    for (PlannedNode& node : plan.nodes) node.facts.networks[0].panic_obstacle = "a bridge";
    CHECK_FALSE(is_on(plan, "announce_panics"));
    CHECK_FALSE(has(plan_text(plan), "at once"));
}

TEST_CASE("the plan's times follow Ceph, its monitors and the watchdog") {
    using forecast::Fault;
    Plan plan = planned({bare(1), bare(2), bare(3)});
    const std::int64_t without_monitor = outage(plan, Fault::power_and_bmc);
    plan.nodes[0].facts.has_ceph_monitor = true;
    CHECK(outage(plan, Fault::power_and_bmc) > without_monitor);
    plan.choices["ceph"] = false;
    CHECK(has(plan_text(plan), "power and BMC gone: never"));
    plan.choices["trust_watchdog"] = true;
    CHECK(outage(plan, Fault::power_and_bmc) == 172);
}

TEST_CASE("a later run switches nothing on, and does not arm a disarmed cluster") {
    ClusterState state = armed_three();
    state.armed = Armed::no;
    state.armed_index = 9;
    Plan plan = planned({member(1, state), member(2, state), member(3, state)});
    CHECK(answers_of(plan, plan.nodes[1]) == Keys{{"arm", "no"},
                                                  {"firewall", "no"},
                                                  {"forbid_sleep", "no"},
                                                  {"plan.keeps_firewall", "yes"},
                                                  {"trust_watchdog", "no"},
                                                  {"watchdog", "watchdog-mux"}});
    CHECK(lacking_fence_secrets(plan, plan.nodes[1]).empty());
    plan.nodes[1].watchdog = {"iTCO_wdt", true};
    CHECK(answers_of(plan, plan.nodes[1]).contains("replace_watchdog"));
}

TEST_CASE("a new node gets what the members have, also if the run begins on it") {
    Facts first = member(1);
    first.features["ceph"] = true;
    first.state->devices[1].run_by = {MemberId(1)};
    const Plan plan = planned({bare(4), first, member(2)});
    const PlannedNode& added = plan.nodes[1];
    CHECK(plan.nodes[0].name() == "n1");
    CHECK(plan.absent == Names{"n3"});
    CHECK(invitation_of(plan, added) == Names{"invite", "n4", "--address", "front=192.0.2.4"});
    CHECK(answers_of(plan, added).at("ceph") == "yes");
    CHECK_FALSE(answers_of(plan, plan.nodes[2]).contains("ceph"));
    CHECK_FALSE(answers_of(plan, added).contains("guard_by_tag"));
    CHECK(lacking_fence_secrets(plan, added) == std::set<std::string>{"bmc-n1", "bmc-n3"});
}

TEST_CASE("a successor never inherits a BMC, even after an interruption") {
    Plan plan = planned({member(1), member(2), bare(3)});
    CHECK(plan.nodes[2].entry == Entry::replaces);
    CHECK(power_device(plan, plan.nodes[1]) != nullptr);
    CHECK(power_device(plan, plan.nodes[2]) == nullptr);
    ClusterState state = armed_three();
    state.tombstones.push_back({MemberId(9), "n3"});
    state.members[2].fence = {};
    plan = planned({member(1, state), member(3, state)});
    CHECK(power_device(plan, plan.nodes[1]) == nullptr);
    state.members[2].join_state = AgreedMember::JoinState::invited;
    CHECK(planned({member(1, state), bare(3)}).nodes[1].entry == Entry::joins);
}

TEST_CASE("there is no plan with two machines for one member") {
    Facts hearing = member(2), renamed = bare(3), foreign = member(2), removed = member(3);
    hearing.heard = {"n3"};
    renamed.name = "n5";
    foreign.state->uuid[0] = std::byte{1};
    removed.id = 9;
    CHECK(has(refusal({member(1), hearing, bare(3)}), "the old n3 still runs"));
    CHECK(has(refusal({member(1), member(3), bare(3)}), "two machines are called n3"));
    CHECK(has(refusal({member(1), renamed}), "n5 has the address of n3"));
    CHECK(has(refusal({member(1), foreign}), "n2 has the files of another cluster"));
    CHECK(has(refusal({member(1), removed}), "of a removed node"));
}

TEST_CASE("facts are read behind the output of a login script, and only if they are whole") {
    const std::string sent = encode_facts(bare(2), "");
    CHECK(encode_facts(decode_facts("{ Welcome" + sent).value(), "") == sent);
    CHECK_FALSE(decode_facts(sent.substr(0, sent.size() / 2)));
    CHECK_FALSE(decode_facts(encode_facts(bare(2), "damaged")));
    CHECK_FALSE(decode_facts(""));
}

TEST_CASE("plan: the next run knows the earlier answers, but no secret") {
    Plan plan = planned({bare(1), bare(2), bare(3)}), next = plan;
    plan.messages = {{"notify.user", "alice"}, {"notify.secret.mail", "let-me-in"}};
    plan.choices = {{"arm", true}, {"ceph", false}};
    CHECK(answers_to_keep(plan).find("let-me-in") == std::string::npos);
    recall_answers(next, "{damaged");
    recall_answers(next, answers_to_keep(plan));
    CHECK(next.earlier.at("bmc.address.n2") == "192.0.2.102");
    CHECK(next.earlier.at("notify.user") == "alice");
    CHECK_FALSE(is_on(next, "ceph"));
    CHECK_FALSE(next.choices.contains("arm"));
}

TEST_CASE("plan: a firewall that has its rules is left alone") {
    Plan plan = planned({member(1), member(2), member(3)});
    plan.nodes[0].facts.firewall = "ufw";
    CHECK_FALSE(members_have_rules(plan));
    plan.nodes[0].facts.has_firewall_rules = true;
    CHECK(firewall_phrases(plan).at(0).starts_with("ufw has the rules"));
    CHECK(answers_of(plan, plan.nodes[0]).contains("plan.keeps_firewall"));
    plan.choices["proxmox_page"] = true;
    CHECK_FALSE(has_all_rules(plan));
}

TEST_CASE("plan: timing has its own line, and one path has a price") {
    Plan plan = planned({bare(1), bare(2), bare(3)});
    CHECK(has(plan_text(plan), "10 Timing    fence after 10s of silence; lease 30s"));
    CHECK_FALSE(has(plan_text(plan), "ONE path"));
    for (PlannedPath& path : plan.paths) path.is_used = path.name == "lan-a";
    CHECK(has(plan_text(plan), "if all lose it for 30s, all guarded VMs lose their power"));
}

TEST_CASE("plan: the hosts' time to boot reaches the nodes, and leaves the lease to be chosen") {
    Plan plan = planned({bare(1), bare(2), bare(3)});
    plan.answers["boot_grace"] = "3m";
    CHECK(has(plan_text(plan), "wait 3m for a boot"));
    CHECK(answers_of(plan, plan.nodes[0]).at("boot_grace") == "3m");
    plan.answers["boot_grace"] = "1s";
    CHECK(timing_of(plan).boot_grace == timing_of(plan).condemn_after);

    ClusterState state;
    state.timing = with_boot_grace(Timing::founding(), "3m");
    CHECK(may_choose_lease(state));
    CHECK(for_hosts_of(state, short_lease_timing).boot_grace == 3min);
}

TEST_CASE("plan: a path that only one node has counts as none") {
    std::vector<Facts> nodes{bare(1), bare(2), bare(3)};
    for (Facts& facts : nodes) {
        facts.networks.resize(1);
        facts.networks[0].fate = "sw-a";
        facts.features.erase("ceph");
    }
    Plan plan = planned(nodes);
    add_path(plan, {"back", "198.51.100.1", "sw-b", ""});
    CHECK(has(plan_text(plan), "ONE path only"));
    CHECK_FALSE(ends_armed(plan));
    plan.nodes[1].addresses["back"] = "198.51.100.2";
    plan.nodes[2].addresses["back"] = "198.51.100.3";
    CHECK_FALSE(has(plan_text(plan), "ONE path only"));
    CHECK(ends_armed(plan));
}

TEST_CASE("plan: an address must be on an interface of its node") {
    PlannedNode node{.facts = bare(1)};
    CHECK(absent_address(node, "198.51.100.11").value_or(Error{}).message ==
          "n1 has only 192.0.2.1 and 198.51.100.1");
    CHECK_FALSE(absent_address(node, "198.51.100.1"));
    node.facts.addresses = {"198.51.100.11"};
    CHECK_FALSE(absent_address(node, "198.51.100.11"));
}

TEST_CASE("plan: the token of another node is refused") {
    const auto fault = [](const char* here) {
        return foreign_token(armed_three(), MemberId(3), {here}).value_or(Error{}).message;
    };
    CHECK(fault("192.0.2.3").empty());
    CHECK(fault("192.0.2.2") == "that is the token of n3, and this host has the address of n2");
    CHECK(fault("192.0.2.9") == "that is the token of n3, and this host has none of its addresses");
}

TEST_CASE("plan: a witness makes two nodes fit for arming, once it has joined") {
    Plan plan = planned({bare(1), bare(2)});
    CHECK(has(plan_text(plan), "11 Witness   NONE"));
    PlannedNode witness{.facts = bare(3), .entry = Entry::joins, .role = Role::witness};
    place_on_paths(plan, witness);
    plan.invited = {witness};
    CHECK(ends_armed(plan));
    CHECK(invitation_of(plan, witness) == Names{"invite", "n3", "--role", "witness", "--address",
                                                "lan-a=192.0.2.3", "--address",
                                                "ib-a=198.51.100.3"});
    plan.invited[0].needs_token = true;
    CHECK_FALSE(ends_armed(plan));
}

TEST_CASE("plan: one node arms only without gaps, and keeps the choices of its inviter") {
    ClusterState state = armed_three();
    state.armed = Armed::no;
    state.paths.push_back({"back", PathKind::udp, "sw-b", 7740});
    for (AgreedMember& one : state.members)
        one.addresses.push_back({PathId(1), "198.51.100." + std::to_string(one.id.value)});
    state.recovery = RecoveryPolicy{};
    state.members[2].join_state = AgreedMember::JoinState::invited;
    Facts facts = bare(3);
    facts.state = state;
    Plan plan = planned({facts}), inviter = planned({bare(1)});
    plan.token = "inquest-join-";
    CHECK(plan.absent.empty());
    CHECK_FALSE(is_on(plan, "trust_watchdog"));
    inviter.choices = {{"trust_watchdog", true}, {"proxmox_page", false}};
    adopt_choices(plan, note_of_choices(inviter));
    const Keys answers = answers_of(plan, plan.nodes[0]);
    for (const char* key : {"arm", "plan.only_without_gaps", "trust_watchdog", "ceph"})
        CHECK(answers.at(key) == "yes");
    for (const char* key : {"proxmox_page", "recover_storage", "power_on", "mend_bonds"})
        CHECK_FALSE(answers.contains(key));
}

TEST_CASE("plan: a no to panic messages holds before the cluster is armed") {
    ClusterState state = armed_three();
    state.armed = Armed::no;
    const Plan again = planned({member(1, state), member(2, state), member(3, state)});
    REQUIRE(again.is_first_setup());
    CHECK_FALSE(is_on(again, "announce_panics"));
    CHECK(is_on(planned({bare(1), bare(2), bare(3)}), "announce_panics"));
}

TEST_CASE("plan: panic messages are proposed to a cluster that only `init` and `join` have made") {
    ClusterState state = armed_three();
    state.armed = Armed::no;
    state.devices.clear();
    for (AgreedMember& one : state.members) one.fence.levels.clear();
    std::vector<Facts> nodes{member(1, state), member(2, state), member(3, state)};
    CHECK_FALSE(is_on(planned(nodes), "announce_panics"));
    for (Facts& node : nodes) node.watchdog = {};
    CHECK(is_on(planned(nodes), "announce_panics"));
}

TEST_CASE("plan: a stored BMC that fails is named, and not counted on") {
    Plan plan = planned({member(1), member(2), member(3)});
    for (AgreedMember& one : plan.state.members) one.votes = Vote::yes;
    const std::int64_t working = outage(plan, forecast::Fault::hang);
    CHECK_FALSE(has(plan_text(plan), "NOT work"));
    plan.nodes[0].facts.failed_devices = {"bmc-n1"};
    CHECK(has(plan_text(plan), "n1: bmc-n1, which does NOT work"));
    CHECK(outage(plan, forecast::Fault::hang) > working);
    plan.nodes[0].bmc = {{"bmc.address", "192.0.2.101"}, {"bmc.password", "let-me-in"}};
    CHECK_FALSE(has(plan_text(plan), "NOT work"));
    CHECK(outage(plan, forecast::Fault::hang) <= working);
}

TEST_CASE("plan: a change of one BMC leaves the services alone") {
    Plan plan = planned({member(1), member(2), member(3)});
    CHECK_FALSE(changes_only_bmcs(plan));
    plan.nodes[1].bmc = {{"bmc.address", "192.0.2.102"}, {"bmc.password", "let-me-in"}};
    plan.choices["ceph"] = false;
    CHECK(changes_only_bmcs(plan));
    plan.choices["ceph"] = true;
    CHECK_FALSE(changes_only_bmcs(plan));
    CHECK_FALSE(changes_only_bmcs(planned({member(1), member(2), bare(3)})));
}

TEST_CASE("plan: a new witness does not get Ceph's key") {
    ClusterState state = armed_three();
    state.devices = {{.name = "ceph", .agent = "fence_ceph", .secrets = "ceph"}};
    const Plan plan = planned({member(1, state), member(2, state)});
    PlannedNode added{.facts = bare(4), .entry = Entry::joins};
    CHECK(lacking_fence_secrets(plan, added).contains("ceph"));
    added.role = Role::witness;
    CHECK(lacking_fence_secrets(plan, added).empty());
}

TEST_CASE("plan: an expired invitation is no node") {
    ClusterState state = armed_three();
    state.members.back().join_state = AgreedMember::JoinState::invited;
    state.members.back().token_expires = 100;
    Plan plan = planned({member(1, state), member(2, state)});
    CHECK(drop_expired_invitations(plan, 99).empty());
    CHECK(drop_expired_invitations(plan, 100) == Names{"n3"});
    CHECK(plan_text(plan).find("n3") == std::string::npos);
}

}  // namespace
}  // namespace inquest::cli::setup::plan_test

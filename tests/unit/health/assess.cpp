// Causes and their effects, failovers, mutes, and the messages that follow from them.
#include "heartbeat/health/report_text.hpp"
#include "heartbeat/wire/bus/health_report.hpp"
#include "tests/unit/health/mailbox.hpp"

#include <doctest/doctest.h>

namespace inquest::health::test::assess_test {

TEST_CASE("health: a healthy cluster has no item, and an empty reply is not healthy") {
    const Assessment result = NodeView().after();
    CHECK(result.list.state == Severity::ok);
    CHECK(result.report.onsets.empty());
    CHECK(assess({{}, {}, {}, {}}).list.state == Severity::critical);
}

TEST_CASE("health: a dead node is one item, which counts down and offers no confirm-off") {
    NodeView view;
    view.status.fence[0].ready = false;
    const auto item_at = [&](Duration silence) {
        view.lose_n3(silence);
        const api::Health list = view.after().list;
        REQUIRE(codes_of(list.findings) == "node-failed");
        return list.findings[0];
    };
    CHECK(item_at(11s).impact ==
          "101 (web) is presumed down. It starts by itself in 3 s. If the BMC of n3 does not "
          "answer, the "
          "start comes in 161 s.");
    CHECK(item_at(20s).impact ==
          "101 (web) is presumed down. It starts by itself once n3 is fenced. If the BMC of n3 "
          "does not "
          "answer, the start comes in 152 s.");
    CHECK(item_at(153s).impact == "101 (web) is presumed down. It starts by itself in 19 s.");
    CHECK_FALSE(has(api::to_json(item_at(153s)), "confirm-off"));
    view.n3().self_fence_left = 5s;
    CHECK(item_at(200s).wait == 5s);
    view.strand_vm();
    CHECK(item_at(153s).impact == "101 (web) is presumed down. No other node can take 101 (web).");
    view.n3().self_fence_left.reset();
    CHECK(item_at(200s).command == "inquest confirm-off n3");
    view.n3().condemned->is_fencing = true;
    CHECK(view.after().list.findings[0].command.empty());
    view.n3().condemned = {.held = true};
    CHECK(view.after().list.findings[0].command == "inquest release n3");
}

TEST_CASE("health: an item names its cause") {
    NodeView view;
    const auto says = [&](std::string_view text) {
        view.after();
        return has(api::to_json(view.after(5min).list), text);
    };
    SUBCASE("the storage of a node that is fenced for it") {
        view.lose_n3(11s);
        view.n3().condemned->cause = api::CondemnedFor::lost_storage;
        view.status.armed = false;
        CHECK(says("it lost the storage of its VMs; bmc-n3"));
        CHECK(says("Restore the access of n3 to its storage."));
    }
    SUBCASE("the reason why a fenced node stays off") {
        view.lose_n3(11s);
        view.n3().condemned = {.receipt = Receipt::power_off};
        CHECK(says("n3 will be powered on"));
        CHECK_FALSE(says("inquest fence on"));
        view.n3().condemned->stays_off = "it has failed twice within a day";
        CHECK(says("n3 stays off, because it has failed twice within a day"));
        CHECK(says("inquest fence on n3"));
    }
    SUBCASE("a VM that a drain has left behind") {
        view.n3().maintenance = true;
        CHECK(says("still runs 101 (web)"));
    }
    SUBCASE("the last failure of a VM that is given up") {
        view.vm().state = api::VmState::failed;
        view.vm().owner = view.vms.vms[0].owner = std::nullopt;
        view.vms.vms[0].failures = {{.what = VmFailure::What::crashed, .node = "n2"}};
        CHECK(says("; last time it "));
    }
}

TEST_CASE("health: repeated failed starts count against their node") {
    NodeView view;
    view.fail_start_on_n2();
    CHECK(view.after().list.findings.empty());
    view.fail_start_on_n2();
    CHECK(codes_of(view.after().list.findings) == "standby-fails-starts");
    SUBCASE("a day passes") { view.after(25h); }
    SUBCASE("the VM has started there since") { view.vms.vms[0].owner = "n2"; }
    CHECK(view.after().list.findings.empty());
}

TEST_CASE("health: a small difference in memory is no reason to advise a rebalance") {
    NodeView view;
    view.vms.rebalance = {{.vm = "101", .from = "n3", .to = "n1", .from_percent = 24}};
    view.after();
    CHECK(view.after(1h).list.advice.empty());
}

TEST_CASE("health: several VMs start within the wait, since some come before the last") {
    NodeView view;
    view.status.vms.push_back({.name = "102", .owner = "n3"});
    view.lose_n3(11s);
    CHECK(view.after().list.findings.at(0).impact ==
          "101 (web) and 102 are presumed down. They start by themselves within 3 s. If the BMC of "
          "n3 does not answer, the start comes within 161 s.");
}

TEST_CASE("health: a countdown names the start order that lengthens it") {
    NodeView view;
    view.vms.vms[0].service = {.after = {"102"}};
    view.lose_n3(11s);
    CHECK(view.after().list.findings.at(0).impact.find("in 3 s, as the start order allows.") !=
          std::string::npos);
}

TEST_CASE("health: like effects are one, and a dead path says why no VM starts") {
    api::Item item{finding_of("path-down", {.subject = "lan-a"})};
    for (const std::string node : {"n1", "n2", "n3", "n4"}) {
        item.effects.push_back(finding_of(
            "node-takes-no-vms", {.subject = node,
                                  .what = node + " takes no VMs",
                                  .cause = node == "n4" ? "it hangs" : "corosync has no quorum"}));
    }
    for (const std::string vm : {"101 (web)", "102 (db)"}) {
        item.effects.push_back(finding_of(
            "vm-no-failover", {.subject = vm.substr(0, 3), .what = "no node can take " + vm}));
    }
    CHECK(effects_of(item) ==
          "n1 takes no VMs, likewise n2 and n3: corosync has no quorum; n4 takes no VMs: it hangs; "
          "no node can take 101 (web), likewise 102 (db)");
}

TEST_CASE("health: a check's word on corosync ends when the guard can start VMs again") {
    NodeView view;
    view.findings.checked = {
        finding_of("corosync-no-quorum", {.subject = "n1//etc/pve", .node = "n1"})};
    view.vms.rooms[0].ready = false;
    CHECK(view.after().report.findings.size() == 1);
    view.vms.rooms[0].ready = true;
    CHECK(view.after().report.findings.empty());
    CHECK(view.after().list.state == Severity::ok);
}

TEST_CASE("health: a node that has just fallen silent is one item, although its VM is unknown") {
    NodeView view;
    view.n3().verdict = Verdict::suspect;
    view.status.vms[0].state = view.vms.vms[0].state = api::VmState::unknown;
    REQUIRE(view.after().list.findings.size() == 1);
    CHECK(view.after().list.findings[0].what == "n3 is suspect");
    view.n3().verdict = Verdict::lost;
    REQUIRE(view.after().list.findings.size() == 1);
    CHECK(view.after().list.findings[0].impact.starts_with("101 (web) is presumed down."));
}

TEST_CASE("health: the first message goes at once only where the wait is over a minute") {
    NodeView view;
    Mailbox mailbox;
    mailbox.during(view, 1min);
    view.lose_n3(120s);
    CHECK(mailbox.during(view, 50s).empty());
    view.lose_n3(30s);
    const auto sent = mailbox.during(view, 1s);
    REQUIRE(sent.size() == 1);
    CHECK(has(sent[0].body, "It starts by itself in 142 s."));
    view.n3().condemned->receipt = Receipt::self_fence_elapsed;
    view.vm().state = api::VmState::running;
    const auto later = mailbox.during(view, 1min);
    REQUIRE(later.size() == 1);
    CHECK(has(later[0].subject, "the outage of 101 (web) has ended"));
    CHECK(has(later[0].body, "Still open: n3 failed and was fenced"));
}

TEST_CASE("health: a failover that turns out to need a person gives a second message") {
    NodeView view;
    Mailbox mailbox;
    view.lose_n3(30s);
    CHECK_FALSE(has(mailbox.during(view, 1min).at(0).body, "confirm-off"));
    view.lose_n3(200s);
    CHECK(has(mailbox.during(view, 1s).at(0).body, "`inquest confirm-off n3`"));
    CHECK(mailbox.during(view, 1h).empty());
}

TEST_CASE("health: the countdown counts on no failed device, and runs for a node that is heard") {
    NodeView view;
    const auto item = [&](Duration later) { return view.after(later).list.findings.at(0); };
    view.lose_n3(12s);
    view.n3().self_fence_left = 165s;
    CHECK(item(0s).wait == 160s);
    view.lose_n3(200s);
    view.n3().self_fence_left = 0s;
    CHECK(item(0s).wait == 0s);
    view.lose_n3(50ms);
    view.n3().verdict = Verdict::degraded;
    view.n3().condemned->time = view.status.time;
    CHECK(item(10min).command == "inquest confirm-off n3");
}

TEST_CASE("health: an invitation is only advice, and an old fault swallows no new one") {
    NodeView view;
    view.status.peers.push_back({.name = "n4", .standing = api::Standing::invited});
    view.vms.rooms.push_back({.node = "n4"});
    CHECK(view.after().check == Severity::ok);
    view.findings.machine = {finding_of("daemon-died", {"n1/inquest-webd", "n1"})};
    view.after();
    view.vms.rooms[0].ready = false;
    CHECK(codes_of(view.after(1h).list.findings) == "daemon-died node-takes-no-vms");
}

TEST_CASE("health: neither a worse fault nor `disarm` resolves a lost protection") {
    NodeView view;
    Mailbox mailbox;
    std::vector<api::Outage>& faults = view.vms.forecast[2].faults;
    faults[1].why_unfenced = "its BMC has no power";
    CHECK(mailbox.during(view, 3min).size() == 1);
    faults[0].why_unfenced = "its BMC is not ready";
    CHECK(mailbox.during(view, 20min).size() == 1);
    view.status.armed = false;
    faults.clear();
    CHECK(mailbox.during(view, 20min).empty());
}

TEST_CASE("health: a VM that would wait for a long lease is named once") {
    NodeView view;
    view.status.lease.length = 4min;
    view.vms.forecast[2].long_lease_vms = {"101"};
    std::string code = "vm-waits-for-lease";
    SUBCASE("its node lacks the level") {}
    SUBCASE("the cut misses its storage") {
        view.vms.vms[0].uncovered = {"nfs:nas"};
        code = "storage-uncovered";
    }
    const std::vector<api::Item> items = view.after().list.findings;
    REQUIRE(codes_of(items) == code);
    CHECK(items[0].vms == std::vector<std::string>{"101"});
    CHECK((items[0].what + items[0].cause).find("the lease of 4m") != std::string::npos);
}

TEST_CASE("health: after a removal that leaves two votes, something is left to do") {
    NodeView view;
    Mailbox mailbox;
    view.n3().condemned = {.receipt = Receipt::power_off};
    REQUIRE(mailbox.during(view, 1min).size() == 1);
    view.status.peers.pop_back();
    view.status.voters = 2;
    CHECK(has(mailbox.during(view, 1min).at(0).body, "Still open: the quorum has no reserve"));
}

TEST_CASE("health: a maintenance with a reboot shows its cost, and sends nothing for an hour") {
    NodeView view;
    Mailbox mailbox;
    api::Peer& n2 = view.status.peers.front();
    n2.maintenance = true;
    CHECK(view.after().check == Severity::ok);
    view.strand_vm();
    CHECK(mailbox.during(view, 20min).empty());
    n2.verdict = Verdict::left;
    CHECK(mailbox.during(view, 35min).empty());
    const Assessment result = view.after();
    REQUIRE(codes_of(result.list.findings) == "maintenance");
    CHECK(has(summary_of(result.list.findings[0]), "no other node can take 101 (web)"));
    CHECK(result.status_exit == wire::Exit::healthy);
    CHECK(mailbox.during(view, 10min).size() == 1);
}

TEST_CASE("health: a cause hides nothing that was there before it, and ends no message") {
    NodeView view;
    Mailbox mailbox;
    view.strand_vm();
    view.status.fence[0] = {.node = "n2", .device = "bmc", .from = "n1", .ready = false, .age = 1s};
    CHECK(mailbox.during(view, 3min).size() == 1);
    view.status.peers.front().maintenance = true;
    CHECK(codes_of(view.after().list.findings) == "fence-device-failed vm-no-failover");
    CHECK(mailbox.during(view, 20min).empty());
}

TEST_CASE("health: a dead switch that takes the storage is one item, and its outage is resolved") {
    NodeView view;
    Mailbox mailbox;
    view.status.matrix.path_faults->push_back({"lan-a", "", "lan-a is down (sw-a)"});
    view.after();
    for (api::Room& room : view.vms.rooms) room.ready = false;
    view.strand_vm();
    view.vms.vms[0].storage = "vda";
    CHECK(codes_of(view.after(30s).list.findings) == "path-down");
    CHECK(view.after().list.state == Severity::critical);
    CHECK(has(mailbox.during(view, 5min).at(0).subject, "101 (web) has lost its storage"));
    view.vms.vms[0].storage.clear();
    CHECK(has(mailbox.during(view, 1min).at(0).subject, "the outage of 101 (web) has ended"));
}

TEST_CASE("health: a storage that all nodes have lost is only the item of its VM") {
    NodeView view;
    for (api::Room& room : view.vms.rooms) room.lost_storages = {"/srv (reads hang)"};
    view.vms.vms[0].storage = "vda";
    view.after();
    CHECK(codes_of(view.after(1min).list.findings) == "vm-storage-lost");
    view.vms.vms[0].storage.clear();
    view.vms.rooms[1].lost_storages = view.vms.rooms[2].lost_storages = {};
    CHECK(codes_of(view.after(1min).list.findings) == "standby-no-storage");
}

TEST_CASE("health: a mute silences one item visibly, until it expires") {
    NodeView view;
    Mailbox mailbox;
    view.strand_vm();
    view.findings.mutes = {{"vm-no-failover", "1010", "alice", "2027-01-01T11:00:00Z"}};
    CHECK(view.after().check == Severity::warning);
    view.findings.mutes[0].subject = "101";
    CHECK(view.after().check == Severity::ok);
    CHECK(codes_of(view.after().list.muted) == "vm-no-failover");
    CHECK(mailbox.during(view, 59min).empty());
    CHECK(mailbox.during(view, 5min).size() == 1);
    CHECK(view.after().list.mutes.empty());
}

TEST_CASE("health: the mute of a node covers neither its VMs nor a lost quorum") {
    NodeView view;
    for (const char* code : {"node-failed", "no-quorum"})
        view.findings.mutes.push_back({code, "", "alice", "2027-01-02T00:00:00Z"});
    view.findings.mutes[0].code = "node-degraded";
    view.lose_n3(30s);
    CHECK(view.after().check == Severity::critical);
    view.findings.mutes[0].code = "node-failed";
    CHECK(codes_of(view.after().list.findings) == "vm-unknown");
    view.status.quorate = false;
    CHECK(view.after().status_exit == wire::Exit::no_quorum);
}

TEST_CASE("health: the remedies allow for a migration that fails") {
    NodeView view;
    view.vms.vms[0].findings = {{"no-uplink", "n3", "no br0", "it cannot migrate live", true}};
    CHECK(view.after().list.findings.at(0).command == "inquest vm move 101 n1 --restart");
}

TEST_CASE("health: a long report keeps its worst finding, and arrives only whole") {
    api::HostReport report{.findings = std::vector(200, finding_of("check-advice", {}))};
    report.findings.push_back(finding_of("watchdog-not-fed", {}));
    report.onsets.resize(2000);
    const std::string text = report_text(report);
    CHECK(has(text, "watchdog-not-fed"));
    const std::vector<wire::Bytes> bodies = wire::encode_health_report(text);
    wire::HealthReportReader reader;
    CHECK_FALSE(reader.take(wire::encode_health_report(std::string(2000, 'x')).front()));
    for (std::size_t i = bodies.size() - 1; i > 0; --i) CHECK_FALSE(reader.take(bodies[i]));
    CHECK_FALSE(reader.take(std::span(bodies[0]).first(20)));
    CHECK(reader.take(bodies[0]) == text);
}

}  // namespace inquest::health::test::assess_test

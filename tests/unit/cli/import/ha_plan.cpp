// Which resources are switched, in both directions, and from each step of an interrupted run.
#include "heartbeat/cli/import/plan/ha_plan.hpp"

#include "tests/unit/cli/import/cluster.hpp"
#include "vmguard/proxmox/config/protection.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::importing::ha_plan_test {
namespace {

using Step = Record::Step;

void expect(const Item& item, Action action, const std::string& why) {
    CAPTURE(item.why);
    CHECK(word(item.action) == word(action));
    CHECK(mentions(item.why, why));
}

TestCluster ignored_at(Step step) {
    TestCluster cluster("vm: 101\n\tstate ignored\n");
    cluster.ha.records["101"] = Record{step};
    return cluster;
}

TEST_CASE("each requested state") {
    const TestCluster cluster(
        "vm: 1001\n\tstate enabled\n\nvm: 102\n\tstate stopped\n\nvm: 103\n\tstate disabled\n\n"
        "vm: 104\n\tstate ignored\n\nct: 200\n");
    for (const char* id : {"1001", "102", "103"}) expect(cluster.item(id), Action::guard, "");
    CHECK(cluster.notes("103") == "it stays stopped");
    expect(cluster.item("104"), Action::stays, "ha-manager ignores it");
    expect(cluster.item("200"), Action::guard, "");
    CHECK(plan_import(cluster.ha, cluster.inquest).items.back().vm == "1001");
}

TEST_CASE("a resource that is not at rest is blocked") {
    for (const char* state :
         {"migrate", "relocate", "fence", "recovery", "freeze", "error", "request_stop",
          "request_start", "request_start_balance", "stopped"}) {
        TestCluster cluster("vm: 101\n");
        cluster.ha.status.services["vm:101"].state = state;
        expect(cluster.item("101"), Action::blocked, state);
    }
    const auto blocks = [](const char* why, void (*change)(TestCluster&)) {
        TestCluster cluster("vm: 101\n");
        change(cluster);
        expect(cluster.item("101"), Action::blocked, why);
    };
    blocks("starting", [](TestCluster& c) { c.ha.status.services["vm:101"].has_started = false; });
    blocks("queued", [](TestCluster& c) { c.ha.status.services["vm:101"].has_command = true; });
    blocks("queued", [](TestCluster& c) { c.ha.commands = "migrate vm:101 n2\n"; });
    blocks("expects it on n2", [](TestCluster& c) { c.ha.status.services["vm:101"].node = "n2"; });
    blocks("not taken it up", [](TestCluster& c) { c.ha.status.services.clear(); });
    blocks("arm-ha", [](TestCluster& c) { c.ha.status.is_disarmed = true; });
    blocks("silent", [](TestCluster& c) { c.ha.wall_seconds = 61; });
    blocks("n1 is offline", [](TestCluster& c) { c.ha.survey.online.erase("n1"); });
    blocks("locked (backup)", [](TestCluster& c) { c.settings("101")["lock"] = "backup"; });
    blocks("resume it first", [](TestCluster& c) { c.settings("101")["lock"] = "suspended"; });
    blocks("not on shared storage", [](TestCluster& c) { c.settings("101")["scsi1"] = "local:a"; });
    blocks("no host of Inquest", [](TestCluster& c) { c.inquest.hosts.erase("n1"); });
    blocks("it has no watchdog open",
           [](TestCluster& c) { c.inquest.hosts["n1"] = "it has no watchdog open"; });
    blocks("damaged", [](TestCluster& c) { c.ha.records["101"] = std::nullopt; });
    blocks("both manage it", [](TestCluster& c) { c.guard("101"); });
}

TEST_CASE("nothing is switched without a quorum, or while a change would delete lines") {
    TestCluster cluster("vm: 101\r\n\r\nvm: 102\r\n");
    cluster.ha.survey.is_quorate = false;
    CHECK(plan_import(cluster.ha, cluster.inquest).obstacles.size() == 2);
    CHECK(plan_undo(cluster.ha, cluster.inquest).obstacles.size() == 2);
}

TEST_CASE("a VM that nobody manages is guarded, or else given back") {
    for (const Step step : {Step::importing, Step::returning}) {
        TestCluster cluster = ignored_at(step);
        cluster.ha.wall_seconds = 1000;
        CHECK(cluster.item("101").manager == Manager::nobody);
        expect(cluster.item("101"), Action::guard, "interrupted");
        expect(cluster.undone("101"), Action::give_back, "");
        cluster.settings("101")["scsi1"] = "local:a";
        expect(cluster.item("101"), Action::give_back, "not on shared storage");
    }
}

TEST_CASE("only a person gives ha-manager a VM of an offline node") {
    TestCluster cluster = ignored_at(Step::importing);
    cluster.ha.survey.online.erase("n1");
    expect(cluster.item("101"), Action::blocked, "`ha-manager set vm:101 --state started`");
    expect(cluster.undone("101"), Action::blocked, "if you know that it is off");
    CHECK(return_obstacle(cluster.ha, cluster.inquest, {.vm = "101"}) == "its node is offline");
}

TEST_CASE("ha-manager gets no VM that is, or may be, guarded") {
    TestCluster cluster = ignored_at(Step::importing);
    const auto obstacle = [&] {
        return return_obstacle(cluster.ha, cluster.inquest, {.vm = "101"});
    };
    CHECK(obstacle() == "");
    cluster.settings("101")["lock"] = "migrate";
    CHECK(obstacle() == "it is migrating");
    cluster.inquest.is_known = false;
    CHECK(mentions(obstacle(), "does not say"));
    expect(cluster.item("101"), Action::blocked, "does not say");
    expect(cluster.undone("101"), Action::blocked, "does not say");
    cluster.inquest.is_known = true;
    cluster.guard("101");
    CHECK(obstacle() == "it is guarded");
}

TEST_CASE("a guarded VM is finished once, and an unguarded one is not imported again") {
    TestCluster cluster = ignored_at(Step::importing);
    cluster.guard("101");
    expect(cluster.item("101"), Action::guard, "finishes");
    cluster.ha.records["101"] = Record{Step::imported};
    expect(cluster.item("101"), Action::done, "");
    cluster.inquest.vms.clear();
    expect(cluster.item("101"), Action::stays, "ignores it");
}

TEST_CASE("an import of release 0.4 that has left only its start order is done") {
    TestCluster cluster = ignored_at(Step::ordering);
    cluster.guard("101");
    expect(cluster.item("101"), Action::done, "");
}

TEST_CASE("the way back takes imported VMs that are at rest") {
    TestCluster cluster = ignored_at(Step::imported);
    cluster.guard("101");
    cluster.guard("300");
    expect(cluster.undone("101"), Action::give_back, "");
    expect(cluster.undone("300"), Action::stays, "not imported");
    const auto blocks = [&](const char* why, void (*change)(TestCluster&)) {
        TestCluster changed = cluster;
        change(changed);
        expect(changed.undone("101"), Action::blocked, why);
    };
    blocks("moving", [](TestCluster& c) { c.inquest.vms["101"].is_moving = true; });
    blocks("inquest explain 101",
           [](TestCluster& c) { c.inquest.vms["101"].state = api::VmState::unknown; });
    blocks("inquest explain 101", [](TestCluster& c) { c.inquest.vms["101"].is_wanted = false; });
    blocks("inquest explain 101", [](TestCluster& c) { c.inquest.vms["101"].owner = "n2"; });
    blocks("silent", [](TestCluster& c) { c.ha.wall_seconds = 61; });
    blocks("locked", [](TestCluster& c) { c.settings("101")["lock"] = "backup"; });
}

TEST_CASE("a removed resource is added again, but not for a new VM under the old ID") {
    TestCluster cluster = ignored_at(Step::imported);
    cluster.ha.resources = {};
    expect(cluster.undone("101"), Action::stays, "has left both");
    cluster.guard("101");
    expect(cluster.undone("101"), Action::give_back, "");
    CHECK(mentions(cluster.undone("101").notes.at(0), "added again"));
}

TEST_CASE("a record does not apply to a new VM under the old ID") {
    TestCluster cluster = ignored_at(Step::importing);
    proxmox::Keys& settings = cluster.settings("101");
    settings.insert({{"meta", "ctime=1"}, {"smbios1", "uuid=a"}, {"tags", "inquest"}});
    cluster.ha.records["101"]->identity = proxmox::identity_of(settings);
    settings["smbios1"] = "uuid=b";
    expect(cluster.undone("101"), Action::give_back, "");
    settings["meta"] = "ctime=2";
    expect(cluster.undone("101"), Action::stays, "a new guest");
    expect(cluster.item("101"), Action::stays, "ignores it");
    CHECK(unfinished_switches(cluster.ha, cluster.inquest).empty());
    CHECK(return_obstacle(cluster.ha, cluster.inquest, {.vm = "101"}) != "");
    cluster.guard("101");
    expect(cluster.undone("101"), Action::stays, "a new guest");
    expect(cluster.item("101"), Action::done, "");
}

TEST_CASE("a container goes back as a container") {
    TestCluster cluster("ct: 200\n\tstate ignored\n");
    cluster.ha.records["200"] = parse_record(
        to_text(Record{Step::imported, "started", proxmox::identity_of(cluster.settings("200"))}));
    cluster.guard("200");
    expect(cluster.undone("200"), Action::give_back, "");
    CHECK(cluster.undone("200").resource == "ct:200");
    cluster.ha.survey.guests.at("200").is_container = false;
    expect(cluster.undone("200"), Action::stays, "a new guest");
}

TEST_CASE("the way back warns of each node that would keep its refusals") {
    TestCluster cluster = ignored_at(Step::imported);
    cluster.guard("101");
    CHECK(plan_undo(cluster.ha, cluster.inquest).warnings.empty());
    cluster.inquest.hosts["n2"] = cluster.inquest.hosts["n3"] = "its guard does not report";
    const Words warnings = plan_undo(cluster.ha, cluster.inquest).warnings;
    REQUIRE(warnings.size() == 2);
    CHECK(mentions(warnings[1], "n3 is not ready"));
    expect(cluster.undone("101"), Action::give_back, "");
}

TEST_CASE("a switch is unfinished until a guest that has crashed in it is started") {
    TestCluster cluster = ignored_at(Step::importing);
    const auto unfinished = [&] { return unfinished_switches(cluster.ha, cluster.inquest); };
    CHECK(unfinished() == Words{"101"});
    cluster.guard("101");
    CHECK(unfinished().empty());
    cluster.inquest.vms["101"] = {"", api::VmState::stopped};
    CHECK(unfinished() == Words{"101"});
    for (const Record& record : {Record{Step::importing, "stopped"}, Record{Step::imported}}) {
        cluster.ha.records["101"] = record;
        CHECK(unfinished().empty());
    }
}

TEST_CASE("a stopped VM does not return while its QEMU may be a backup's, or is out of sight") {
    TestCluster cluster = ignored_at(Step::returning);
    cluster.settings("101")["lock"] = "backup";
    expect(cluster.undone("101"), Action::give_back, "");
    cluster.ha.records["101"]->state = "stopped";
    expect(cluster.undone("101"), Action::blocked, "backed up");
    cluster.settings("101").erase("lock");
    expect(cluster.undone("101"), Action::give_back, "");
    CHECK(mentions(return_obstacle(cluster.ha, cluster.inquest, {.vm = "101", .node = "n2"}),
                   "moved to n1"));
}

TEST_CASE("the way back neither stops a guest, nor starts one that a person has stopped") {
    const InquestView::Vm wanted{.is_wanted = true}, stopped{};
    CHECK(state_for_return({Step::imported, "stopped"}, &wanted, true) == "started");
    CHECK(state_for_return({Step::importing, "disabled"}, nullptr, true) == "started");
    CHECK(state_for_return({Step::imported, "started"}, &stopped, false) == "stopped");
    CHECK(state_for_return({Step::imported, "started"}, nullptr, false) == "stopped");
    CHECK(state_for_return({Step::imported, "disabled"}, &stopped, false) == "disabled");
    CHECK(state_for_return({Step::importing, "started"}, nullptr, false) == "started");
    CHECK(state_for_return({Step::returning, "started"}, nullptr, false) == "started");
}

TEST_CASE("the warning names each node on which ha-manager keeps a resource") {
    TestCluster cluster("vm: 101\n\nvm: 102\n\nct: 200\n");
    cluster.place("101", "n2");
    cluster.place("102", "n3");
    cluster.settings("102")["lock"] = "backup";
    cluster.settings("200")["mp0"] = "/srv,mp=/srv";
    CHECK(mentions(watchdog_warning(plan_import(cluster.ha, cluster.inquest)), "on n1 and n3."));
    const TestCluster plain("vm: 101\n");
    CHECK(watchdog_warning(plan_import(plain.ha, plain.inquest)) == "");
}

}  // namespace
}  // namespace inquest::cli::importing::ha_plan_test

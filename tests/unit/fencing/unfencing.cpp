// When a node restores its own storage access, and what waits for that.
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/fencing/vm_holds.hpp"
#include "tests/unit/fencing/storage_node.hpp"

#include <doctest/doctest.h>

#include <functional>

namespace inquest::test::unfencing_test {

using Outcome = StorageNode::Outcome;

TEST_CASE("unfencing: which boot orders it") {
    struct Row {
        const char* why;
        std::function<void(StorageNode&)> is;
        std::string orders;
        bool holds_starts;
    };
    const Row rows[] = {
        {"an accepted one", [](StorageNode&) {}, "on", true},
        {"one without a lease", [](StorageNode& node) { node.in_touch = false; }, "", true},
        {"a condemned one", [](StorageNode& node) { condemn(node.told.told); }, "", true},
        {"one that a newer one has followed",
         [](StorageNode& node) {
             node.told.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
         },
         "", true},
        {"no member any more", [](StorageNode& node) { node.told.told.state.members.pop_back(); },
         "", false},
        {"one without a storage device",
         [](StorageNode& node) {
             node.told.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
         },
         "", false},
        {"one with VMs, to which the device is new",
         [](StorageNode& node) { node.guests = RunningVms::some; }, "status", false},
        {"one that does not know its VMs",
         [](StorageNode& node) { node.guests = RunningVms::unknown; }, "", false},
        {"one whose guard may have been told to start a VM",
         [](StorageNode& node) {
             node.told.accept(guarded(1));
             node.told.accept(given(1, 3));
         },
         "status", false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        StorageNode node;
        row.is(node);
        CHECK(node.look() == row.orders);
        const auto hold = node.access().hold_on({});
        CHECK((hold && hold->bars_start) == row.holds_starts);
    }
}

TEST_CASE("unfencing: a device that is new beside VMs lifts a cut that it shows") {
    StorageNode node;
    node.guests = RunningVms::some;
    node.has_only_own_vms = true;
    REQUIRE(node.look() == "status");
    node.answer(Outcome::is_off);
    CHECK(node.look() == "on");
}

TEST_CASE("unfencing: a reservation that is new beside VMs is only asked for its status") {
    StorageNode node;
    FenceDevice san = *node.state().device("san");
    san.agent = "fence_scsi";
    node.told.told.accept(FenceDeviceSet{san});
    node.guests = RunningVms::some;
    REQUIRE(node.look() == "status");
    node.answer(Outcome::is_off);
    CHECK(node.look().empty());
    SUBCASE("nothing happens") {}
    SUBCASE("an attempt to fence the node fails") {
        node.decisions.take(agreement::Applied{40, entry(Condemned{id(3), Incarnation(4)})});
        node.decisions.take(agreement::Applied{41, entry(FenceBegun{id(3), 40})});
    }
    node.now += 5s;
    REQUIRE(node.look() == "status");
    node.answer(Outcome::is_on);
    CHECK(node.access().has_access());
    CHECK(node.alerts.empty());
}

TEST_CASE("unfencing: a boot waits until it is accepted, and its first VM until it is unfenced") {
    StorageNode node(3, 5);
    CHECK(node.look().empty());
    node.told.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
    CHECK(node.look() == "on");
    node.told.enforce(3, 5);
    node.told.accept(guarded(1));
    node.told.accept(given(1, 3, 1, 5));
    CHECK(node.look().empty());
    CHECK(node.access().hold_on({}).value().bars_start);
    CHECK(node.access().error() == "its storage access is not confirmed yet: san has not answered");
    node.answer(Outcome::switched);
    CHECK(node.look().empty());
    CHECK_FALSE(node.access().hold_on({}));
    CHECK(node.access().error().empty());
}

TEST_CASE("unfencing: the order follows its entry at once, or not at all") {
    StorageNode node;
    const fencing::Steps steps =
        node.decisions.step({node.state(), node.now, false, true, true, RunningVms::none, true});
    CHECK(steps.run.empty());
    REQUIRE(steps.requests.size() == 1);
    node.commits = false;
    CHECK(node.look().empty());
    SUBCASE("committed in time") {
        node.now += 3s;
        node.commit(steps.requests[0]);
        CHECK(node.look() == "on");
    }
    SUBCASE("committed late") {
        node.now += 4s;
        node.commit(steps.requests[0]);
        CHECK(node.look().empty());
    }
    SUBCASE("refused") {
        condemn(node.told.told);
        node.commit(steps.requests[0]);
        node.acquit();
        CHECK(node.look().empty());
    }
}

TEST_CASE("unfencing: a success ends the open order, and a failure is tried again") {
    StorageNode node;
    const auto open = [&] { return node.state().member(id(3))->unfencings.size(); };
    for (int i = 0; i < 3; ++i) {
        CHECK(node.look() == "on");
        node.answer(Outcome::failed);
        node.now += 4s;
        CHECK(node.look().empty());
        CHECK(open() == 1);
        CHECK(node.access().error() == "its storage access is not confirmed yet: san: no route");
        node.now += 1s;
    }
    node.unfence();
    CHECK(open() == 1);  // a failed order may still land

    StorageNode lucky;
    lucky.unfence();
    CHECK(lucky.state().member(id(3))->unfencings.empty());
}

TEST_CASE("unfencing: a condemnation, or another plan, cancels the order") {
    StorageNode node;
    REQUIRE(node.look() == "on");
    SUBCASE("condemned") {
        condemn(node.told.told);
        CHECK(node.look() == "cancel");
        node.answer(Outcome::switched);
        CHECK_FALSE(node.access().has_access());
        node.acquit();
        CHECK(node.look() == "on");
    }
    SUBCASE("another plan") {
        node.told.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
        CHECK(node.look() == "cancel");
        CHECK_FALSE(node.access().hold_on({}));
    }
}

TEST_CASE("unfencing: a cut is lifted only after the acquittal") {
    StorageNode node;
    node.unfence();
    node.guests = RunningVms::some;
    node.half_cut();
    CHECK(node.look().empty());
    node.acquit();
    REQUIRE(node.look() == "status");
    node.answer(Outcome::is_off);
    CHECK(node.look() == "on");
    CHECK(node.alerts == std::vector<std::string>{"cut-off"});

    StorageNode next_run(3, 4, node.access().saved());
    CHECK(next_run.look() == "on");
}

TEST_CASE("unfencing: a node that is cut and not condemned alerts, and lifts the cut beside VMs") {
    StorageNode node;
    node.unfence();
    node.guests = RunningVms::some;
    node.now += 1min;
    REQUIRE(node.look() == "status");
    node.answer(Outcome::is_off);
    SUBCASE("not while it cannot confirm its state") {
        node.commits = false;
        CHECK(node.look().empty());
        CHECK(node.alerts.empty());
        node.commits = true;
        node.now += 4s;
    }
    SUBCASE("not while its guard has a VM that it has lost") {
        node.has_only_own_vms = false;
        CHECK(node.look().empty());
        CHECK(node.alerts.size() == 1);
        CHECK(node.access().error().ends_with("reboot the node if that lasts"));
        node.has_only_own_vms = true;
    }
    node.unfence();
    CHECK(node.alerts == std::vector<std::string>{"cut-off", "connected"});
}

TEST_CASE("unfencing: an attempt that is over before the next step counts, once") {
    const auto attempt = [](StorageNode& node, std::uint64_t index) {
        node.decisions.take(agreement::Applied{40, entry(Condemned{id(3), Incarnation(4)})});
        node.decisions.take(agreement::Applied{index, entry(FenceBegun{id(3), 40})});
    };
    StorageNode node;
    node.unfence();
    attempt(node, 41);
    node.unfence();

    StorageNode next_run(3, 4, node.access().saved());
    REQUIRE(next_run.look() == "status");
    next_run.answer(Outcome::is_on);
    attempt(next_run, 41);
    CHECK(next_run.look().empty());
    attempt(next_run, 57);
    CHECK(next_run.look() == "on");
}

TEST_CASE("unfencing: each boot orders it once") {
    StorageNode node;
    node.unfence();
    const std::string saved = node.access().saved();
    struct Row {
        const char* why;
        std::uint32_t boot;
        std::string saved;
        std::function<void(FenceDevice&)> change;
        std::string orders;
    };
    const Row rows[] = {
        {"another run of the daemon", 4, saved, [](FenceDevice&) {}, "status"},
        {"that has lost its file", 4, "", [](FenceDevice&) {}, "on"},
        {"that finds something else there", 4, "in\n\nincarnation 4", [](FenceDevice&) {}, "on"},
        {"another timeout", 4, saved, [](FenceDevice& san) { san.timeout = 17s; }, "status"},
        {"another option", 4, saved,
         [](FenceDevice& san) {
             san.options.push_back({"zone", "2"});
         },
         "on"},
        {"another boot", 5, saved, [](FenceDevice&) {}, "on"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        StorageNode next(3, row.boot, row.saved);
        FenceDevice san = *next.state().device("san");
        row.change(san);
        next.told.told.tell(FenceDeviceSet{san});
        if (row.boot == 5) next.told.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
        CHECK(next.look() == row.orders);
    }
}

TEST_CASE("unfencing: it holds only the VMs on its storage") {
    StorageNode node;
    REQUIRE(node.look() == "on");
    ClusterState state = node.state();
    wire::DesiredState desired;
    for (const int number : {1, 2}) {
        CHECK(fencing::node_hold(node.access(), state) == node.access().error());
        state.vms.list.push_back({.uuid = uuid(number)});
        state.vms.list.back().settings.disks = {
            {1, digest_of(number == 1 ? "nfs:san" : "nfs:nas")}};
        desired.vms.push_back({.uuid = uuid(number)});
    }
    CHECK(fencing::node_hold(node.access(), state).empty());
    placement::HypervisorStatus report;
    fencing::report_holds(node.access(), state, report);
    REQUIRE(report.findings.size() == 1);
    CHECK(report.findings[0].vms == std::vector{uuid(1)});
    fencing::bar_held_starts(node.access(), state, desired);
    CHECK_FALSE(desired.vms[0].is_allowed);
    CHECK(desired.vms[1].is_allowed);
}

TEST_CASE("unfencing: that of a boot goes on beside VMs, if they are known to be its own") {
    StorageNode node;
    REQUIRE(node.look() == "on");
    node.answer(Outcome::failed);
    node.now += 5s;
    node.guests = RunningVms::unknown;
    node.has_only_own_vms = false;
    CHECK(node.look().empty());
    node.guests = RunningVms::some;
    node.has_only_own_vms = true;
    CHECK(node.look() == "on");

    StorageNode next_run(3, 4, node.access().saved());
    next_run.guests = RunningVms::some;
    REQUIRE(next_run.look() == "status");
    next_run.answer(Outcome::failed);
    CHECK(next_run.look() == "on");
}

}  // namespace inquest::test::unfencing_test

// The plan on the screen, as JSON, and as an exit code.
#include "heartbeat/cli/import/report.hpp"

#include "tests/unit/cli/import/cluster.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::importing::report_test {
namespace {

Report report_of(const TestCluster& cluster) {
    return {.source = "proxmox",
            .manager = "ha-manager",
            .plan = plan_import(cluster.ha, cluster.inquest)};
}

TEST_CASE("a plan as text") {
    TestCluster cluster("vm: 101\n\tmax_restart 2\n\nvm: 102\n\tstate stopped\n\nct: 200\n");
    cluster.settings("101")["name"] = "web\x1b";
    CHECK(report_text({}, report_of(cluster)) ==
          "resource  name  node  managed by  plan\n"
          "vm:101    web?  n1    ha-manager  guard --max-restarts 5/1h\n"
          "vm:102          n1    ha-manager  guard\n"
          "                                  note: it stays stopped\n"
          "ct:200          n1    ha-manager  guard\n"
          "\n"
          "Nothing was changed. To switch, add --for-real.\n");
    CHECK(report_text({}, report_of(TestCluster(""))) == "There is nothing to switch.\n");
}

TEST_CASE("a blocked VM degrades the result, and one without a manager fails it") {
    Report report = report_of(TestCluster("vm: 101\n\nvm: 102\n\tstate ignored\n"));
    report.is_for_real = true;
    CHECK(report_exit(report) == wire::Exit::healthy);
    report.plan.items[0].action = Action::blocked;
    CHECK(report_exit(report) == wire::Exit::degraded);
    report.plan.items[0].manager = Manager::nobody;
    CHECK(report_exit(report) == wire::Exit::failed);
    CHECK(mentions(report_text({}, report), "Nobody restarts vm:101 until"));
}

TEST_CASE("another node's result replaces the plan's, and its obstacles block") {
    const Report here = report_of(TestCluster("vm: 101\n"));
    Report there = here;
    Plan plan = here.plan;
    CHECK(merge_report(Json(), "n1", plan).size() == 1);
    there.plan.items[0] = {"vm:101", "101", "", "n1", Manager::inquest, Action::done};
    CHECK(merge_report(report_json(there), "n1", plan).empty());
    CHECK(plan.items[0].manager == Manager::inquest);
    CHECK(plan.items[0].action == Action::done);

    there = here;
    there.plan.obstacles = {"inquestd is not running"};
    CHECK(merge_report(report_json(there), "n1", plan).empty());
    CHECK(plan.items[0].action == Action::blocked);
    CHECK(plan.items[0].why == "on n1, inquestd is not running");
}

TEST_CASE("a start order that another node has failed to set degrades the result") {
    Report here = report_of(TestCluster("vm: 101\n"));
    Report there = here;
    here.plan.items[0].is_selected = false;
    there.plan.items[0].action = Action::blocked;
    there.plan.items[0].why = "its --after is not set";
    CHECK(merge_report(report_json(there), "n2", here.plan).empty());
    CHECK(report_exit(here) == wire::Exit::degraded);
    CHECK(mentions(report_text({}, here), "its --after is not set"));
}

}  // namespace
}  // namespace inquest::cli::importing::report_test

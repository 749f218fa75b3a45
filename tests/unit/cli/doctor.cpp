#include "heartbeat/cli/commands/host_checks.hpp"
#include "heartbeat/cli/commands/local_checks.hpp"
#include "heartbeat/cli/commands/watchdog_checks.hpp"
#include "heartbeat/cli/text/doctor_findings.hpp"
#include "heartbeat/cli/text/doctor_text.hpp"
#include "heartbeat/health/code.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::cli::doctor_tests {
namespace {

using api::Check;

std::vector<api::Finding> reported(api::Checks checks, const api::Status& status = {}) {
    complete_codes(checks, status);
    return checked_report(checks, "n1").findings;
}

api::Item item_on(const std::string& node, health::Code code) {
    return {health::finding_of(code, {.subject = node, .node = node, .what = node + " is away"})};
}

TEST_CASE("doctor: a node that is only invited needs no levels yet") {
    const api::Checks checks{{"configuration", Check::warning,
                              "nothing switches n2 off, though others have levels", "add them"}};
    api::Status status;
    status.peers.emplace_back().name = "n2";
    CHECK(reported(checks, status).size() == 1);
    status.peers[0].standing = api::Standing::invited;
    CHECK(reported(checks, status).empty());
}

TEST_CASE("doctor: the subject of a check of a folder is the one that mutes of 0.5 name") {
    CHECK(reported({{"/etc/pve", Check::failed, "hangs"}}, {}).at(0).subject == "n1//etc/pve");
}

TEST_CASE("doctor: its table is cleaned, and an unknown state is a warning") {
    auto doctor = *api::parse<api::Doctor>(R"({"checks":[{"name":"memory","state":"odd",
        "remedy":"raise LimitMEMLOCK"}],"refused":{"mac":3,"magic":0}})");
    doctor.checks[0].what = "not locked\x1b";
    CHECK(doctor_text({}, doctor) ==
          "state    check   finding\n"
          "warning  memory  not locked?\n"
          "                 -> raise LimitMEMLOCK\n"
          "\n"
          "Heartbeats refused: 3 mac\n");
    CHECK(doctor_exit(doctor.checks, {}) == wire::Exit::degraded);
    CHECK(doctor_exit({Check{"a", Check::failed}}, {}) == wire::Exit::failed);
    CHECK(doctor_exit({Check{"a", Check::skipped}}, {}) == wire::Exit::healthy);
}

TEST_CASE("doctor: it exits by the items of its own node") {
    const auto exit_with = [](const api::Item& item) {
        return doctor_exit({}, {.node = "n1", .findings = {item}});
    };
    const api::Item own = item_on("n1", "node-unfenceable");
    CHECK(exit_with(own) == wire::Exit::degraded);
    CHECK(exit_with(item_on("n2", "node-unfenceable")) == wire::Exit::healthy);
    CHECK(doctor_exit({}, {.node = "n1", .muted = {own}}) == wire::Exit::healthy);
    api::Item maintenance = item_on("n1", "maintenance");
    CHECK(exit_with(maintenance) == wire::Exit::healthy);
    maintenance.effects.push_back(own);
    CHECK(exit_with(maintenance) == wire::Exit::degraded);
}

TEST_CASE("doctor: it reports only the faults that no rule sees") {
    const auto found = reported({{"bond0", Check::warning, "one leg", "add one"},
                                 {"bond0", Check::warning, "slow", "make it fast"},
                                 {"lease", Check::warning, "none", "", "no-lease"},
                                 {"hook", Check::ok},
                                 {"/etc/pve", Check::failed, "hangs"}});
    REQUIRE(found.size() == 2);
    CHECK(found[0].code == "check-failed");
    CHECK(found[1].code == "check-advice");
    CHECK(found[1].subject == "n1/bond0");
    CHECK(found[1].cause == "one leg; slow");
    CHECK(found[1].remedy == "Add one. Make it fast. `inquest doctor` as root on n1 checks again.");
}

TEST_CASE("doctor: clock and load are advice, and an unsafe watchdog is a warning") {
    api::Checks checks = host_checks({false, "some avg60=90", ""});
    checks.push_back(systemd_watchdog_check("RebootWatchdogUSec=10min\n"));
    std::string all;
    for (const api::Finding& one : reported(checks))
        all.append(word(one.severity)).append(" " + one.code + ",");
    CHECK(all == "warning watchdog-unsafe,advice clock-unsynchronized,advice host-load,");
}

TEST_CASE("doctor: the list names a missing password, and quotes no error") {
    const config::Complaint error{config::Severity::error, "cluster.toml", 0,
                                  "fence.device.1",        "hunter2",      "remove hunter2"};
    Findings files{.complaints = {error}, .summary = ""};
    CHECK(api::to_json(reported(findings_checks(files)).at(0)).find("hunter2") ==
          std::string::npos);
    files.without_secrets["fence.device.1"] = "bmc-n2";
    CHECK(reported(findings_checks(files)).at(0).what == "bmc-n2 has no password");
}

TEST_CASE("doctor: Ceph's warning is no second item while a node is away") {
    Check ceph{"Ceph", Check::warning, "1 osds down", "", "ceph-health", "Ceph"};
    const api::Status status{.peers = {{.name = "n3", .verdict = Verdict::lost}}};
    CHECK(reported({ceph}).at(0).subject == "Ceph");
    CHECK(reported({ceph}, status).empty());
    ceph.state = Check::failed;
    CHECK(reported({ceph}, status).size() == 1);
}

TEST_CASE("doctor: a flood of advice fits a request, and displaces no warning") {
    api::Checks checks;
    for (int i = 0; i < 50; ++i)
        checks.push_back({std::to_string(i), Check::warning, std::string(600, '"')});
    checks.push_back({"last", Check::failed, "\x7f\n"});
    const api::HostReport report{.node = "n1", .findings = reported(checks)};
    CHECK(report.findings.at(0).subject == "n1/last");
    const wire::Request request{.verb = wire::Verb::checked, .findings = api::to_json(report)};
    CHECK(wire::parse_request(wire::to_text(request)).has_value());
}

}  // namespace
}  // namespace inquest::cli::doctor_tests

// The rows that the rules give `inquest doctor`.
#include "heartbeat/health/checks.hpp"

#include "tests/unit/health/node_view.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace inquest::health::test::checks_test {
namespace {

using api::Check;
using api::VmState;
using wire::HostError;
using V = NodeView;

api::Checks rows_of(NodeView& view, api::Checks probes = {}) {
    return judged_checks(std::move(probes), view.status, view.after());
}

std::string outline(const api::Checks& checks) {
    std::string text;
    for (const Check& check : checks)
        text += fmt::format("{} {} [{}] ", word(check.state), check.name, check.code);
    return text;
}

void cut_bus(V& v, PathState heartbeats) {
    v.paths.paths[0].peers[0].bus = api::BusLink{};
    v.paths.paths[0].peers[0].state = heartbeats;
}

void cut_towards_n3(V& v) {
    cut_bus(v, PathState::fresh);
    v.status.matrix.paths = {"lan-a"};
    v.status.matrix.views = {{.observer = "n3",
                              .current = true,
                              .rows = {{.peer = v.status.node, .cells = {PathState::silent}}}}};
}

void lose_storage(V& v, const std::string& node) {
    v.vms.vms[0].findings = {{"storage-lost", node, "reads hang", "it waits", true}};
}

void spoil_hook(V& v, std::size_t node, HostError error) {
    v.vms.rooms[node].ready = false;
    v.vms.rooms[node].error = error;
}

void unfence_n3(V& v, FenceReadiness state) {
    v.status.fenceable[2].state = state;
    v.vms.forecast[2].faults[0].why_unfenced = "its watchdog is not trusted";
}

struct Case {
    void (*fault)(V&);
    const char* rows;
};

// clang-format off
constexpr Case cases[] = {
    {[](V&) {}, ""},
    {[](V& v) { v.n3().has_duplicate = true; }, "failed machine of n3 [node-duplicate] "},
    {[](V& v) { v.n3().config_differs = true; }, "warning configuration of n3 [config-differs] "},
    {[](V& v) { v.n3().state_disk = wire::StateDisk::full; },
     "failed state disk of n3 [state-disk] "},
    {[](V& v) { v.status.removed = true; }, "failed member [node-removed] "},
    {[](V& v) { v.status.quorate = false; }, "warning quorum [no-quorum] "},
    {[](V& v) { v.status.lease_remaining = 0s; }, "warning lease [no-lease] "},
    {[](V& v) { v.status.isolated = true; v.status.lease_remaining = 0s; },
     "warning lease [no-lease] warning hearing [no-quorum] "},
    {[](V& v) { v.status.cannot_testify = "woke late"; },
     "warning waking in time [node-overloaded] "},
    {[](V& v) { v.status.watchdog.trouble = "busy"; }, "warning watchdog [watchdog-not-open] "},
    {[](V& v) { v.status.watchdog = {.open = true, .holder_error = "it has died"}; },
     "failed watchdog [watchdog-not-fed] failed holder [watchdog-no-holder] "},
    {[](V& v) { v.vms.rooms[0].ready = false; }, "warning guard [node-takes-no-vms] "},
    {[](V& v) { v.vms.rooms[1].ready = false; }, ""},
    {[](V& v) { spoil_hook(v, 0, HostError::failed_hook); }, "failed hook [node-takes-no-vms] "},
    {[](V& v) { spoil_hook(v, 0, HostError::untested_hook); v.status.vms.clear(); },
     "warning hook [node-takes-no-vms] "},
    {[](V& v) { spoil_hook(v, 1, HostError::failed_hook); }, ""},
    {[](V& v) { unfence_n3(v, FenceReadiness::unplanned); },
     "warning failover of n3 [node-unfenceable] "},
    {[](V& v) { unfence_n3(v, FenceReadiness::unfenceable); }, ""},
    {[](V& v) { v.paths.paths[0].local.good = false; }, "warning path lan-a [link-down] "},
    {[](V& v) { v.paths.paths[0].local.good = false; v.paths.paths[0].peers.clear(); },
     "warning path lan-a [link-down] "},
    {[](V& v) { v.paths.paths[0].local.bond = {.name = "bond0", .legs = {{.name = "eth1"}}};
                v.paths.paths.push_back(v.paths.paths[0]); }, "warning bond0 [leg-down] "},
    {[](V& v) { v.status.fence[0].ready = false; }, "warning fencing [fence-device-failed] "},
    {[](V& v) { v.status.fence[0].ready = false; v.status.fence[0].from = "n2"; }, ""},
    {[](V& v) { v.status.fence[0].ready = false; v.status.quorate = false; },
     "warning quorum [no-quorum] warning fencing [fence-device-failed] "},
    {[](V& v) { v.status.contradicted = {{"n3", "bmc", Contradiction::Evidence::false_fence, false,
                                          "it is not used", "repair it"}}; },
     "warning fencing of n3 [false-fence] "},
    {[](V& v) { v.status.removed_machines = {{"n4", "cut", "confirm"}}; },
     "warning fencing of n4 [removed-machine] "},
    {[](V& v) { cut_bus(v, PathState::fresh); }, "warning bus on lan-a [bus-down] "},
    {cut_towards_n3, "warning bus on lan-a [path-down] "},
    {[](V& v) { cut_bus(v, PathState::silent); v.n3().relayed = true; },
     "warning bus on lan-a [path-down] "},
    {[](V& v) { cut_bus(v, PathState::silent); v.lose_n3(30s); },
     "warning bus on lan-a [node-failed] "},
    {[](V& v) { v.status.path_warnings = {{.cause = api::WarningCause::mtu, .paths = {"lan-a"},
                                           .peers = {"n3"}}}; }, "warning lan-a mtu [path-mtu] "},
    {[](V& v) { v.status.shared_paths = {{"a and b", "eth0", "part them"}}; },
     "warning a and b [paths-share-a-part] "},
    {[](V& v) { v.vm().down = 5min; }, "failed vm 101 [vm-down] "},
    {[](V& v) { v.vm().state = VmState::failed; }, ""},
    {[](V& v) { v.vm().state = VmState::failed; v.vm().owner = "n1"; },
     "warning vm 101 [vm-failed] "},
    {[](V& v) { lose_storage(v, "n3"); }, "warning vm 101 [vm-storage-lost] "},
    {[](V& v) { lose_storage(v, "n1"); }, "failed vm 101 [vm-storage-lost] "},
    {[](V& v) { v.vms.vms[0].findings = {{"snapshots", "n3"}}; }, "ok vm 101 [] "},
};
// clang-format on

}  // namespace

TEST_CASE("checks: each fault has its rows and their states, also while it is muted") {
    for (const Case& one : cases) {
        NodeView view;
        one.fault(view);
        const api::Checks rows = rows_of(view);
        CHECK(outline(rows) == one.rows);
        for (const Check& row : rows) {
            CHECK((!row.is_fault() || !row.remedy.empty()));
            view.findings.mutes.push_back({row.code, "", "root", "2028-01-01T00:00:00Z"});
        }
        CHECK(outline(rows_of(view)) == one.rows);
    }
}

TEST_CASE("checks: a silent path has the remedy of its item") {
    NodeView view;
    view.n3().paths[0].state = PathState::silent;
    view.status.matrix.path_faults = {{{"lan-a", "", "lan-a is down (sw-a)"}}};
    const Check row = rows_of(view, {{"path lan-a", Check::ok, "192.0.2.1 on eth0"}}).at(0);
    CHECK(row.state == Check::warning);
    CHECK(row.what == "192.0.2.1 on eth0; no heartbeats from n3");
    CHECK(row.remedy == view.after().list.findings.at(0).remedy);
}

TEST_CASE("checks: the fact of a probe gets the remedy of its item, also without a daemon") {
    const auto expect_one_remedy = [](NodeView view, const char* code, const char* subject) {
        view.after();
        const api::Health list = view.after(1min).list;
        const api::Item& item = list.findings.empty() ? list.advice.at(0) : list.findings.at(0);
        REQUIRE(item.code == code);
        const api::Checks probes{{"probe", Check::warning, "a fact", "", code, subject}};
        CHECK(rows_of(view, probes).at(0).remedy == item.remedy);
        CHECK(judged_checks(probes, {}, {}).at(0).remedy == item.remedy);
    };
    NodeView older, pair, pool, folder;
    older.status.level = supported_level - 1;
    expect_one_remedy(older, "upgrade-unfinished", "");
    pair.status.voters = 2;
    expect_one_remedy(pair, "quorum-no-reserve", "");
    pool.vms.vms[0].uncovered = {"rbd:fast"};
    expect_one_remedy(pool, "storage-uncovered", "rbd:fast");
    folder.vms.vms[0].uncovered = {""};
    expect_one_remedy(folder, "storage-uncovered", "");
}

TEST_CASE("checks: the row of a power cut comes from the forecast") {
    NodeView view;
    CHECK(outline(rows_of(view)).empty());
    view.vms.forecast[2].faults[1].why_unfenced = "no level works";
    const api::Checks rows = rows_of(view);
    REQUIRE(outline(rows) == "warning power cut [power-cut-no-failover] ");
    CHECK(rows[0].subject == "n3");
    CHECK(rows[0].remedy == power_cut_remedy("n3"));
}

TEST_CASE("checks: the rows of an untrusted watchdog have the remedy of the power cut") {
    NodeView view;
    const api::Checks probes{
        {"watchdog", Check::warning, "", "own", "power-cut-no-failover"},
        {"failover of n1", Check::warning, "", "own", "power-cut-no-failover", "n1"}};
    for (const Check& row : rows_of(view, probes)) CHECK(row.remedy == "own");
    view.vms.forecast[0].faults[1].why_unfenced = "its watchdog is not trusted";
    view.after();
    for (const Check& row : judged_checks(probes, view.status, view.after(1min)))
        CHECK(row.remedy == power_cut_remedy("n1"));
}

TEST_CASE("checks: a device is not blamed for a stopped inquest-fenced") {
    NodeView view;
    view.status.fence[0].ready = false;
    view.status.fence[0].why = "inquest-fenced is not listening on fenced.sock: start it";
    CHECK(rows_of(view).at(0).remedy.starts_with("Run `systemctl start inquest-fenced` on n1."));
}

TEST_CASE("checks: a row points to the item of its missing node") {
    NodeView view;
    view.n3().verdict = Verdict::left;
    const api::Checks rows =
        rows_of(view, {{"bus on a", Check::warning, "", "own", "node-lost", "n3"},
                       {"bus on b", Check::warning, "", "own", "node-lost", "n2"}});
    CHECK(rows.at(0).code == "node-stopped");
    CHECK(rows.at(0).remedy == "n3 has left; see node-stopped in `inquest health`");
    CHECK(rows.at(1).remedy == "own");
}

TEST_CASE("checks: a row that an inquestd of 0.5 has sent is not repeated") {
    NodeView view;
    view.status.lease_remaining = 0s;
    CHECK(rows_of(view, {{"lease", Check::warning, "no lease", "wait", "no-lease"}}).size() == 1);
}

TEST_CASE("checks: without a daemon there is one failed row") {
    const Assessment silence = assess_silence("n1", "", {"no reply", "refused", "start it"});
    CHECK(outline(judged_checks({}, {}, silence)) == "failed inquestd [daemon-silent] ");
}

TEST_CASE("checks: a node without quorum says what becomes of its VMs") {
    NodeView view("n3");
    view.status.quorate = false;
    const auto impact = [&] { return view.after().list.findings.at(0).impact; };
    CHECK(impact() == "Unless the quorum returns, n3 halts 1 VM within 29 s.");
    view.status.lease = {30s, 2, {{"n1", 20s}, {"n2", 20s}, {"n3", 0s}, {"n4", 100ms}}};
    CHECK(impact().starts_with("The VMs of n3 keep running only while the remaining voters"));
    view.status.lease.grants.back().age = 3s;
    CHECK(impact().starts_with("Unless the quorum returns"));
    view.vms.vms[0].on_isolation = OnIsolation::keep_running;
    CHECK(impact() == "n3 starts no guarded VM until the quorum returns.");
    view.status.armed = false;
    CHECK(impact().empty());
}

TEST_CASE("checks: a node without a lease names the VMs that it has halted") {
    NodeView view("n3");
    view.status.quorate = false;
    view.status.lease_remaining = 0s;
    api::Vm& vm = view.vms.vms[0];
    vm.state = api::VmState::unknown;
    vm.has_ended = true;
    const auto item = [&] { return view.after().list.findings.at(0); };
    CHECK(item().vms.empty());
    vm.seen = 13s;
    CHECK(item().vms == std::vector<std::string>{"101"});
    CHECK(item().impact ==
          "n3 has halted 101 (web), because its lease has ended. It starts no guarded VM until the "
          "quorum returns.");
    vm.wanted = TargetRole::stopped;
    CHECK(item().vms.empty());
}

}  // namespace inquest::health::test::checks_test

// Walks the catalogue: it raises each code, and looks for it at each outlet.
#include "dashboards/webd/metrics.hpp"
#include "heartbeat/cli/text/check_text.hpp"
#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/health/report_text.hpp"
#include "tests/unit/health/mailbox.hpp"

#include <doctest/doctest.h>

#include <map>

namespace inquest::health::test::catalogue_test {
namespace {

using api::VmState;
using V = NodeView;

void contradict(V& v, Contradiction::Evidence evidence) {
    v.status.contradicted = {{"n3", "bmc-n3", evidence, false, "it is not used", "repair it"}};
}

void break_bond(V& v, const char* code) {
    v.paths.paths[0].local.bond = {.name = "bond0",
                                   .trouble = api::BondTrouble{code, "eth0", "mend it"}};
}

// clang-format off
const std::map<std::string_view, void (*)(V&)> faults{
    {"node-not-seen", [](V& v) { v.n3().verdict = Verdict::unknown; }},
    {"node-suspect", [](V& v) { v.n3().verdict = Verdict::suspect; }},
    {"node-lost", [](V& v) { v.n3().verdict = Verdict::lost; }},
    {"node-failed", [](V& v) { v.lose_n3(30s); }},
    {"node-fenced", [](V& v) { v.n3().condemned = {.receipt = Receipt::power_off}; }},
    {"node-stopped", [](V& v) { v.n3().verdict = Verdict::left; }},
    {"node-stopping", [](V& v) { v.vms.rooms[1].error = wire::HostError::shutdown;
                                 v.vms.rooms[1].trouble = "it shuts down"; }},
    {"maintenance", [](V& v) { v.n3().maintenance = true; }},
    {"node-invited", [](V& v) { v.n3().standing = api::Standing::invited; }},
    {"node-degraded", [](V& v) { v.n3().verdict = Verdict::degraded; v.n3().reason = "late"; }},
    {"node-silent", [](V& v) { v.findings.peers = {{.node = "n3", .silent = true}}; }},
    {"node-takes-no-vms", [](V& v) { v.vms.rooms[1].enforces = false; }},
    {"fence-order-open", [](V& v) { v.n3().pending_fence = true; }},
    {"node-duplicate", [](V& v) { v.n3().has_duplicate = true; }},
    {"config-differs", [](V& v) { v.n3().config_differs = true; }},
    {"upgrade-unfinished", [](V& v) { v.status.level = 3; }},
    {"token-holds-key", [](V& v) { v.status.token_holds_key = true; }},
    {"key-change-waits", [](V& v) { v.status.key_waits = true; }},
    {"node-removed", [](V& v) { v.status.removed = true; v.status.coordinator.reset();
                                v.status.trouble = "n2 removed it"; }},
    {"no-quorum", [](V& v) { v.status.quorate = false; }},
    {"node-condemned", [](V& v) { v.status.condemned.emplace(); }},
    {"no-lease", [](V& v) { v.status.lease_remaining = 0s; }},
    {"no-coordinator", [](V& v) { v.status.coordinator.reset(); }},
    {"ledger-trouble", [](V& v) { v.status.trouble = "its state differs"; }},
    {"state-disk", [](V& v) { v.n3().state_disk = wire::StateDisk::full; }},
    {"node-overloaded", [](V& v) { v.status.cannot_testify = "woke late"; }},
    {"watchdog-not-fed", [](V& v) { v.status.watchdog.feed_error = "Broken pipe"; }},
    {"watchdog-not-open", [](V& v) { v.status.watchdog.trouble = "it is busy"; }},
    {"watchdog-no-holder", [](V& v) { v.status.watchdog.holder_error = "it has died"; }},
    {"path-down", [](V& v) { v.status.matrix.path_faults->push_back({"lan-a", "", "sw-a"}); }},
    {"link-down", [](V& v) { v.paths.paths[0].local.good = false; }},
    {"leg-down", [](V& v) { v.paths.paths[0].local.bond = {.legs = {{.name = "eth1"}}}; }},
    {"path-unreliable", [](V& v) {
        v.status.path_warnings = {{.paths = {"lan-a"}, .what = "5 % are lost", .remedy = "x"}}; }},
    {"path-mtu", [](V& v) {
        v.status.path_warnings = {{.cause = api::WarningCause::mtu, .paths = {"lan-a"},
                                   .peers = {"n3"}, .what = "9000 bytes are lost"}}; }},
    {"path-flapping", [](V& v) { v.status.flapping = {{"lan-a to n3", "n3", "lan-a"}}; }},
    {"bond-on-bad-leg", [](V& v) { break_bond(v, "bond-on-bad-leg"); }},
    {"bond-no-trunk", [](V& v) { break_bond(v, "bond-no-trunk"); }},
    {"bus-down", [](V& v) { v.paths.paths[0].peers[0].bus.emplace(); }},
    {"path-detoured", [](V& v) { v.paths.paths[0].peers[0].detour = "ib"; }},
    {"detour-in-vain", [](V& v) { v.paths.paths[0].peers[0].is_detour_in_vain = true; }},
    {"paths-share-a-part", [](V& v) { v.status.shared_paths = {{"a and b", "eth0", "part"}}; }},
    {"not-armed", [](V& v) { v.status.armed = false; }},
    {"quorum-no-reserve", [](V& v) { v.status.voters = 2; }},
    {"node-unfenceable", [](V& v) { v.vms.forecast[2].faults[0].why_unfenced = "no device"; }},
    {"power-cut-no-failover", [](V& v) { v.vms.forecast[2].faults[1].why_unfenced = "no BMC"; }},
    {"fence-device-failed", [](V& v) { v.status.fence[0].ready = false;
                                       v.status.fence[0].why = "timed out"; }},
    {"fence-device-says-off", [](V& v) { v.status.fence[0].power = wire::PowerReply::off; }},
    {"fence-device-wrong", [](V& v) { contradict(v, Contradiction::Evidence{}); }},
    {"false-fence", [](V& v) { contradict(v, Contradiction::Evidence::false_fence); }},
    {"removed-machine", [](V& v) { v.status.removed_machines = {{"n4", "cut", "confirm"}}; }},
    {"vm-no-failover", [](V& v) { v.strand_vm(); }},
    {"standby-no-storage", [](V& v) { v.vms.rooms[1].lost_storages = {"/srv (reads hang)"}; }},
    {"standby-fails-starts", [](V& v) { v.fail_start_on_n2(); v.fail_start_on_n2(); }},
    {"vm-waits-for-lease", [](V& v) { v.vms.forecast[2].long_lease_vms = {"101"}; }},
    {"cluster-lopsided", [](V& v) { v.vms.rebalance = {{"", "101", "n3", "n1", 60, 35}}; }},
    {"storage-uncovered", [](V& v) { v.vms.vms[0].uncovered = {"rbd:fast"}; }},
    {"vm-down", [](V& v) { v.vm().state = VmState::waiting; v.vm().down = 5min; }},
    {"vm-failed", [](V& v) { v.vm().state = VmState::failed; }},
    {"vm-waiting", [](V& v) { v.vm().state = VmState::vetoed; }},
    {"vm-unknown", [](V& v) { v.vm().state = api::Word<VmState>("a later word"); }},
    {"vm-paused", [](V& v) { v.vm().state = VmState::paused; }},
    {"vm-stopping", [](V& v) { v.vm().state = VmState::stopping; v.vm().down = 5min; }},
    {"check-overdue", [](V& v) { v.findings.check_age = 3h; }},
    {"cluster-stopped", [](V& v) { v.status.vms[0].stops_with_cluster = true; }},
    {"vm-starting", [](V& v) { v.vm().state = VmState::starting; }},
};
// clang-format on

/// The guard, the machine and `doctor` hand in finished findings, and have tests of their own.
NodeView with_fault(const Row& row) {
    NodeView view;
    const Finding handed =
        finding_of_any(row.code, {"n1/thing", "n1", "a thing is wrong", "a cause", "mend it"});
    if (row.source == Source::cluster && !row.predicate.empty())
        view.vms.vms[0].findings = {
            {std::string(row.code.substr(3)), "n3", "a cause", "mend it", true}};
    else if (row.source == Source::machine)
        view.findings.machine = {handed};
    else if (row.source == Source::doctor)
        view.findings.checked = {handed};
    else
        faults.at(row.code)(view);
    // A ready guard would refute it.
    if (row.code == "corosync-no-quorum") view.vms.rooms.clear();
    view.after();
    return view;
}

api::Item only_item(const api::Health& list) {
    REQUIRE(list.findings.size() + list.advice.size() == 1);
    return list.findings.empty() ? list.advice.front() : list.findings.front();
}

void check_screens(const NodeView& view, const Assessment& result) {
    const api::Item item = only_item(result.list);
    const bool is_advice = item.severity == Severity::advice;
    const cli::Screen screen{.width = 400};
    const std::string text = cli::health_text(screen, result.list);
    for (const std::string& piece : {item.code, item.what, item.cause, item.remedy}) {
        CHECK_FALSE(piece.empty());
        CHECK(has(text, piece));
    }
    CHECK((is_advice || has(cli::status_text(screen, view.status, result.list), item.what)));
    const cli::CheckResult check = cli::check_result(view.status, result);
    CHECK((check.state == cli::CheckState::ok) == is_advice);
    CHECK((is_advice || has(check.summary, item.what)));
    CHECK(only_item(*api::parse<api::Health>(api::to_json(result.list))).code == item.code);
    const prometheus::MetricFamily family = web::finding_metric(result.list);
    REQUIRE(family.metric.size() == 1);
    CHECK(std::ranges::count(family.metric[0].label,
                             prometheus::ClientMetric::Label{"code", item.code}) == 1);
}

}  // namespace

TEST_CASE("catalogue: each code is one item in health, status, check, the JSON and the metric") {
    for (const Row& row : catalogue) {
        CAPTURE(std::string(row.code));
        CHECK(find_row(row.code) == &row);
        NodeView view = with_fault(row);
        const Assessment result = view.after(1min);
        CHECK(only_item(result.list).code == row.code);
        CHECK(only_item(result.list).since == "2027-01-01T10:00:00Z");
        check_screens(view, result);
    }
}

TEST_CASE("catalogue: each code gives one message after its delay, and advice gives none") {
    for (const Row& row : catalogue) {
        CAPTURE(std::string(row.code));
        NodeView view = with_fault(row);
        const api::Item item = only_item(view.after(1min).list);
        Mailbox mailbox;
        CHECK(mailbox.during(view, std::min<Duration>(row.delay, 2h)).empty());
        const auto sent = mailbox.during(view, 5min);
        REQUIRE(sent.size() == (item.severity == Severity::advice || row.delay == never ? 0 : 1));
        for (const notify::Message& message : sent) {
            CHECK(has(message.subject, item.what));
            CHECK(has(message.body, item.remedy));
        }
    }
}

TEST_CASE("catalogue: a key change names the missing node, which may also have been reset") {
    NodeView view;
    faults.at("key-change-waits")(view);
    faults.at("node-stopped")(view);
    view.after();
    const std::string list = api::to_json(view.after(1min).list);
    CHECK(has(list, "the new key waits for n3"));
    CHECK(has(list, "If it was reset or reinstalled, run `inquest remove n3`."));
}

TEST_CASE("catalogue: a machine that is heard under the name of a failed node is named") {
    NodeView view;
    faults.at("node-failed")(view);
    view.n3().verdict = Verdict::alive;
    view.n3().incarnation = 2;
    CHECK(has(api::to_json(view.after().list), "a second machine sends heartbeats under its name"));
}

TEST_CASE("catalogue: a path over a broken bond is no second item") {
    for (const char* code : {"bond-on-bad-leg", "bond-no-trunk"}) {
        NodeView view;
        break_bond(view, code);
        faults.at("path-down")(view);
        CHECK(only_item(view.after().list).code == code);
    }
}

TEST_CASE("catalogue: what one host sees is the same item on another, whose status stays 0") {
    for (const Row& row : catalogue) {
        if (row.source == Source::cluster || (row.is & alone) != 0) continue;
        CAPTURE(std::string(row.code));
        const Assessment there = with_fault(row).after(1min);
        NodeView other("n2");
        other.findings.peers = {*api::parse<api::HostReport>(report_text(there.report))};
        const Assessment here = other.after(1min);
        CHECK(api::to_json(only_item(here.list)) == api::to_json(only_item(there.list)));
        CHECK(here.status_exit == wire::Exit::healthy);
        CHECK(here.check != Severity::critical);
    }
}

}  // namespace inquest::health::test::catalogue_test

#include "heartbeat/guests/definition_proposals.hpp"

#include "heartbeat/core/settings/event_facts.hpp"
#include "heartbeat/guests/vm_findings.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::definition_proposals_test {
namespace {

using Drift = VmDrift::What;

/// Member 3 owns vm1, and its guard has seen a snapshot.
struct Proposing {
    Proposing() {
        cluster.accept(guarded(1));
        cluster.accept(given(1, 3));
    }

    /// Each turn lets the ledger take the entries that were asked for.
    void submit_pending(int turns) {
        const guests::LedgerRequests requests{
            .ask =
                [this](ClusterEntry::Body body) {
                    last = cluster.told.tell(std::move(body));
                    return RequestId(++entries);
                },
            .progress =
                [this](RequestId) {
                    return agreement::RequestStatus{
                        .stage = agreement::RequestStatus::Stage::handled, .outcome = last};
                }};
        for (int i = 0; i < turns; ++i) proposals.submit_pending(cluster.told.state, requests);
    }

    VmsTold cluster;
    guests::DefinitionProposals proposals{
        {id(3), Incarnation(4), cluster.told.state.member(id(3))->boot_tag}};
    wire::DefinitionProposal snapshot{uuid(1),
                                      1,
                                      wire::definition_digest("<domain/>", {}),
                                      Drift::changing,
                                      "vda",
                                      std::string(2 * definition_part_bytes_max, 'x'),
                                      16,
                                      1,
                                      {{7, 8, false}}};
    EntryRefusal last = EntryRefusal::none;
    std::uint64_t entries = 0;
};

TEST_CASE("proposals: the mark goes first, and the definition ends it") {
    Proposing node;
    node.proposals.take(node.snapshot);
    node.submit_pending(1);
    CHECK(node.cluster.vm(1).drift.what == Drift::changing);
    node.submit_pending(10);
    CHECK(node.cluster.vm(1).settings.definition.text() == node.snapshot.definition);
    node.proposals.take(node.snapshot);
    node.submit_pending(10);
    CHECK(node.cluster.vm(1).drift.what == Drift::none);
    CHECK(node.entries == 4);
}

TEST_CASE("proposals: one of an ownership that has ended is dropped") {
    Proposing node;
    node.cluster.accept(released(1, 3));
    node.cluster.accept(given(1, 3, 2));
    node.proposals.take(node.snapshot);
    node.submit_pending(10);
    CHECK(node.entries == 0);
}

TEST_CASE("proposals: a definition with another VM's disk is asked for once, and the mark stays") {
    Proposing node;
    VmSettings settings = vm_settings();
    settings.disks = node.snapshot.disks;
    node.cluster.accept(guarded(2, settings));
    node.proposals.take(node.snapshot);
    node.submit_pending(10);
    CHECK(node.entries == 4);
    CHECK(node.cluster.vm(1).drift.what == Drift::changing);
}

TEST_CASE("findings: a backup alerts no person, and a disk that one node reaches does so once") {
    Proposing node;
    guests::FindingWatch watch;
    const auto alerts_at = [&](Drift drift) {
        node.cluster.tell(VmDrifted{uuid(1), id(3), Incarnation(4), 1, drift, ""});
        return watch.update_from(node.cluster.told.state, {}, {});
    };
    CHECK(alerts_at(Drift::changing).empty());
    CHECK(alerts_at(Drift::unreachable).at(0).kind == "unreachable");
    CHECK(alerts_at(Drift::unreachable).empty());
    CHECK(alerts_at(Drift::none).at(0).text.empty());
}

TEST_CASE("disk news: a question goes to the other guards, and its answer back") {
    const wire::DiskQuestion question{"file /srv/top", 7};
    guests::VmView view;
    const auto tell = [&](int member, const wire::DiskReport& news) {
        const wire::Bytes body = wire::encode(news).at(0);
        CHECK_FALSE(wire::decode_hypervisor_report(body));
        return view.take_disk_report(id(member), wire::decode_disk_report(body).value(), at(1s));
    };
    CHECK(tell(3, {.questions = {question}}));
    CHECK_FALSE(tell(3, {.questions = {question}}));
    CHECK(view.disk_report_for(id(3), at(1s)) == wire::DiskReport{});
    CHECK(view.disk_report_for(id(1), at(1s)).questions.at(0) == question);
    CHECK(tell(1, {.reached = {question.key()}}));
    CHECK(view.disk_report_for(id(3), at(1s)).reached.at(0) == question.key());
    CHECK(view.disk_report_for(id(3), at(7s)).reached.empty());
}

TEST_CASE("proposals: a new name travels with the definition") {
    Proposing node;
    node.snapshot.name = "Windows 10";
    node.proposals.take(node.snapshot);
    node.submit_pending(10);
    CHECK(node.cluster.vm(1).name == "Windows 10");
    CHECK(fact_text("vm", node.cluster.vm(1).name) == R"(vm="Windows 10")");
    CHECK(fact_text("vm", "web") == "vm=web");
}

TEST_CASE("findings: a VM beside another of its group, and outside its nodes") {
    VmsTold cluster;
    VmSettings settings = vm_settings();
    settings.group = "db";
    for (const int vm : {1, 2}) {
        cluster.accept(guarded(vm, settings));
        cluster.accept(given(vm, 3));
    }
    settings.allowed = {id(1)};
    cluster.accept(guarded(2, settings));
    const auto kinds = [&](int vm) {
        std::string all;
        for (const auto& finding : guests::findings_of(cluster.told.state, {}, cluster.vm(vm), {}))
            all += std::string(finding.kind) + " ";
        return all;
    };
    CHECK(kinds(1) == "group ");
    CHECK(kinds(2) == "group outside-nodes ");
    cluster.accept(released(2, 3));
    CHECK((kinds(1) + kinds(2)).empty());
}

TEST_CASE("findings: only the owner is told to fetch a VM's file") {
    VmsTold cluster;
    cluster.accept(guarded(1));
    cluster.accept(given(1, 3));
    wire::DiskReport report;
    report.remarks.push_back({uuid(1), wire::VmRemark::What::misplaced, "n1"});
    for (const int node : {2, 3}) {
        guests::VmView view;
        view.take_disk_report(id(node), report, {});
        CHECK(guests::findings_of(cluster.told.state, view, cluster.vm(1), {}).empty() ==
              (node == 2));
    }
}

}  // namespace
}  // namespace inquest::test::definition_proposals_test

// Which path a live migration takes.
#include "heartbeat/guests/migration_paths.hpp"

#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

namespace inquest::guests::migration_paths_test {
namespace {

constexpr PathStatus fresh{PathState::fresh, BlindReason::none};
constexpr PathStatus silent{PathState::silent, BlindReason::none};

/// What n1 knows of n2. Each address is the name of its path.
struct Source {
    Source() {
        state.paths = {{"a", PathKind::udp, ""},
                       {"b", PathKind::udp, ""},
                       {"ib", PathKind::rdma, ""},
                       {"leg", PathKind::l2, ""}};
        state.members.emplace_back().name = "n2";
        report.name = "n1";
        report.peers.emplace_back().name = "n2";
        ViewReport& view = report.views.emplace_back();
        view.observer = "n2";
        view.current = true;
        view.rows.push_back({"n1", {}, false, std::vector(4, fresh)});
        for (std::uint8_t path = 0; path < 4; ++path) {
            state.members[0].addresses.push_back({PathId(path), state.paths[path].name});
            report.peers[0].paths.emplace_back().path = path;
            heard(path).status = fresh;
        }
    }

    PathReport& heard(std::size_t path) { return report.peers[0].paths[path]; }

    wire::DesiredState desired() {
        state.recovery = policy;
        wire::DesiredState duty;
        duty.peers = {{"n2", ""}};
        wire::DesiredVm& vm = duty.vms.emplace_back();
        vm.name = "web";
        vm.goal = wire::VmGoal::leave;
        vm.to_node = "n2";
        add_migration_paths(
            state, report, [&](PathId path, MemberId) { return facts[path.value]; }, duty);
        return duty;
    }

    ClusterState state;
    RecoveryPolicy policy;
    NodeReport report;
    std::vector<PathFacts> facts{{1000}, {1000}, {40'000}};
};

}  // namespace

TEST_CASE("migration paths: the choice, then the first, then the fastest, while each works") {
    struct Row {
        const char* why;
        std::function<void(Source&)> happens;
        std::string address;
    };
    const std::vector<Row> rows{
        {"all is well", [](Source&) {}, "a"},
        {"one is chosen", [](Source& s) { s.policy.migration_path = "b"; }, "b"},
        {"the chosen one is silent",
         [](Source& s) {
             s.policy.migration_path = "b";
             s.heard(1).status = silent;
         },
         "a"},
        {"the first is silent", [](Source& s) { s.heard(0).status = silent; }, "ib"},
        {"it works again, and still has a detour", [](Source& s) { s.facts[0].detour = PathId(1); },
         "ib"},
        {"the only allowed one has a detour over an excluded one",
         [](Source& s) {
             s.policy.migration_exclude = {"b", "ib"};
             s.facts[0].detour = PathId(1);
         },
         ""},
        {"it has no carrier",
         [](Source& s) {
             s.heard(0).status = {PathState::blind, BlindReason::link_down};
         },
         "ib"},
        {"it is only late", [](Source& s) { s.heard(0).status.state = PathState::late; }, "a"},
        {"the target does not hear it",
         [](Source& s) { s.report.views[0].rows[0].cells[0] = silent; }, "ib"},
        {"it loses large frames", [](Source& s) { s.facts[0].loses_large_frames = true; }, "ib"},
        {"it loses 1 %", [](Source& s) { s.heard(0).loss = 0.01; }, "a"},
        {"it loses 2 %", [](Source& s) { s.heard(0).loss = 0.02; }, "ib"},
        {"it loses only towards the target", [](Source& s) { s.facts[0].outbound_loss = 0.2; },
         "ib"},
        {"the target has stood still",
         [](Source& s) {
             s.heard(0).loss = 0.05;
             s.heard(1).loss = s.heard(2).loss = 0.04;
         },
         "a"},
        {"it is off", [](Source& s) { s.state.paths[0].admin = Switched::off; }, "ib"},
        {"two are excluded",
         [](Source& s) {
             s.policy.migration_exclude = {"ib", "a"};
         },
         "b"},
        {"only excluded ones work",
         [](Source& s) {
             s.policy.migration_exclude = {"ib", "b"};
             s.heard(0).status = silent;
         },
         "a"},
        {"all are excluded",
         [](Source& s) {
             s.policy.migration_exclude = {"a", "b", "ib"};
         },
         ""},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Source source;
        row.happens(source);
        const wire::DesiredState duty = source.desired();
        CHECK(duty.vms[0].move.paths == duty.peers[0].paths);
        CHECK(duty.peers[0].address == row.address);
        CHECK(wire::decode_guard_order(wire::encode(wire::GuardOrder(duty))) ==
              wire::GuardOrder(duty));
    }
}

TEST_CASE("migration paths: the ledger takes no setting that cluster.toml could not hold") {
    ClusterState state = Source().state;
    CHECK(set_recovery_policy(state, {{.migration_path = "leg"}}) == EntryRefusal::malformed);
    CHECK(set_recovery_policy(state, {{.migration_exclude = {"c"}}}) == EntryRefusal::malformed);
    CHECK(set_recovery_policy(state, {{.migration_path = "a", .migration_exclude = {"a"}}}) ==
          EntryRefusal::malformed);
    CHECK(set_recovery_policy(state, {{.migration_path = "ib", .migration_exclude = {"a"}}}) ==
          EntryRefusal::none);
}

}  // namespace inquest::guests::migration_paths_test

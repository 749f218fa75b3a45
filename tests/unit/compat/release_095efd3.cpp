// What release 0.4.0 (commit 095efd3) has stored opens whole, and keeps the forms of level 3.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/store/opening.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"
#include "tests/unit/compat/kept.hpp"
#include "tests/unit/store/files.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace inquest::test::release_095efd3_test {
namespace {

using namespace std::chrono_literals;

void check_settings(const ClusterState& state) {
    REQUIRE(state.vms.list.size() == 2);
    const VmSettings& vm1 = state.vms.list.front().settings;
    const VmSettings& vm2 = state.vms.list.back().settings;
    CHECK((vm1.priority == 10 && !vm1.options.empty()));
    CHECK((vm2.shutdown_timeout == 90s && !vm2.options.empty()));
    CHECK(state.overcommit_percent == 50);
    CHECK(state.recovery ==
          RecoveryPolicy{.storage_timeout = 30s, .on_network_loss = OnNetworkLoss::migrate});
    REQUIRE(state.notify_targets.size() == 1);
    CHECK(state.notify_targets.front().name == "pager");
}

}  // namespace

TEST_CASE("compat 095efd3: a member's ledger opens, with all that was agreed") {
    const store::StoreFolder folder;
    std::filesystem::copy_file(kept("095efd3", "ledger.db"), folder.ledger());
    std::filesystem::copy_file(kept("095efd3", "ledger.db-wal"), folder.ledger().string() + "-wal");
    auto opened = store::Database::open(folder.ledger(), store::own, store::no_reserve);
    REQUIRE(opened.has_value());
    agreement::Settings settings;
    settings.ledger.self = MemberId(1);
    const Instant start(1h);
    auto agreement = agreement::Agreement::open(settings, std::move(opened->restored), start);
    REQUIRE(agreement.has_value());
    agreement::Actions actions;
    agreement->step(start, agreement::Wake{}, actions);

    const ClusterState& state = agreement->state();
    CHECK_FALSE(agreement->outdated().has_value());
    CHECK((state.name == "lab" && state.level == 3 && state.armed == Armed::yes));
    CHECK(state.votes() == 3);
    CHECK(state.keys.size() == 2);
    CHECK(state.tombstones.size() == 1);
    REQUIRE(state.vms.list.size() == 2);
    for (const GuardedVm& vm : state.vms.list) {
        CHECK((vm.settings.definition.has_definition() && vm.settings.disks.size() == 1));
        CHECK((vm.owner.has_value() && vm.target_role == TargetRole::running));
        CHECK(vm.drift == VmDrift{});
    }
    check_settings(state);
    // A snapshot or a backup from before the rise keeps the old form.
    const wire::Bytes bytes = wire::encode(state);
    CHECK(wire::level_of_state(bytes) == Level{3});
    CHECK(wire::decode_state(bytes) == state);
}

TEST_CASE("compat 095efd3: a backup and a token are read") {
    const auto backup = wire::decode_backup(store::contents(kept("095efd3", "cluster.backup")));
    REQUIRE(backup.has_value());
    check_settings(backup->state);
    CHECK(wire::encode(*backup) == store::contents(kept("095efd3", "cluster.backup")));
    const auto token = wire::decode_token(store::contents(kept("095efd3", "token.txt")));
    CHECK(token == tl::unexpected(wire::TokenRefusal::outdated));
}

}  // namespace inquest::test::release_095efd3_test

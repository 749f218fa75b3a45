// What release 0.3.0 (commit 389b6ca) has stored opens whole, and keeps the forms of level 2.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/store/opening.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"
#include "tests/unit/compat/kept.hpp"
#include "tests/unit/store/files.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace inquest::test::release_389b6ca_test {
namespace {

using namespace std::chrono_literals;

}  // namespace

TEST_CASE("compat 389b6ca: a member's ledger opens, with all that was agreed") {
    const store::StoreFolder folder;
    std::filesystem::copy_file(kept("389b6ca", "ledger.db"), folder.ledger());
    std::filesystem::copy_file(kept("389b6ca", "ledger.db-wal"), folder.ledger().string() + "-wal");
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
    CHECK((state.name == "lab" && state.level == 2 && state.armed == Armed::yes));
    CHECK(state.votes() == 3);
    CHECK(state.keys.size() == 2);
    CHECK(state.tombstones.size() == 1);
    REQUIRE(state.vms.list.size() == 2);
    for (const GuardedVm& vm : state.vms.list) {
        CHECK((vm.settings.definition.has_definition() && vm.settings.disks.size() == 1));
        CHECK((vm.owner.has_value() && vm.target_role == TargetRole::running));
        CHECK(vm.drift == VmDrift{});
    }
    CHECK(state.vms.list.front().settings.shutdown_timeout == 90s);
    // A snapshot or a backup from before the rise keeps the old form.
    const wire::Bytes bytes = wire::encode(state);
    CHECK(wire::level_of_state(bytes) == Level{2});
    CHECK(wire::decode_state(bytes) == state);
}

TEST_CASE("compat 389b6ca: a backup and a token are read") {
    const auto backup = wire::decode_backup(store::contents(kept("389b6ca", "cluster.backup")));
    REQUIRE(backup.has_value());
    CHECK(backup->state.vms.list.size() == 2);
    CHECK(wire::encode(*backup) == store::contents(kept("389b6ca", "cluster.backup")));
    const auto token = wire::decode_token(store::contents(kept("389b6ca", "token.txt")));
    CHECK(token == tl::unexpected(wire::TokenRefusal::outdated));
}

}  // namespace inquest::test::release_389b6ca_test

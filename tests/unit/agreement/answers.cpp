// Every answer to a request is true, and no request takes effect twice.
#include "tests/unit/agreement/world.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace inquest::test::answers_test {
namespace {

using namespace agreement;

struct Cluster : AgreementWorld {
    explicit Cluster(const Settings& settings = {}) : AgreementWorld(31, settings) {
        grow_to(3);
        REQUIRE(run_until(10s, [&] { return state(follower().value).level == supported_level; }));
        run(1s);
    }
    void set(int node, Maintenance to) {
        REQUIRE(fate(ask(coordinator(), MaintenanceSet{id(node), to})) == "accepted");
    }
    bool is_maintained(int node) const {
        return state(coordinator().value).member(id(node))->maintenance == Maintenance::on;
    }
    /// More requests than the state remembers.
    void forget() {
        for (std::size_t i = 0; i <= requests_max / 2; ++i) {
            set(1, Maintenance::on);
            set(1, Maintenance::off);
        }
    }
    /// A copy of a request as `from` would have sent it now.
    ClusterEntry copy_of(RequestId request, MemberId from) const {
        const std::vector<ClusterEntry> all = asked();
        ClusterEntry copy = *std::find_if(all.begin(), all.end(),
                                          [&](const auto& one) { return one.request == request; });
        copy.asked_after = state(from.value).index;
        return copy;
    }
    void deliver(const ClusterEntry& copy) {
        inject(coordinator(), copy.asked_by, Channel::request, encode(Request(copy)));
        run(1s);
    }
};

}  // namespace

TEST_CASE("answers: a coordinator that is cut off does not answer from its state") {
    Cluster world;
    const MemberId deposed = world.coordinator();
    const MemberId other = world.follower();
    world.isolate(deposed);
    const RequestId request = world.ask(deposed, MaintenanceSet{id(2), Maintenance::off}, 20s);
    REQUIRE(world.fate(world.ask(other, MaintenanceSet{id(2), Maintenance::on})) == "accepted");
    CHECK_FALSE(world.answer(request).has_value());
    world.heal();
    CHECK(world.fate(request) == "accepted");
    CHECK_FALSE(world.is_maintained(2));
    CHECK(world.fault() == "");
}

TEST_CASE("answers: a late copy of a refused or settled request takes no effect") {
    Cluster world;
    const MemberId asker = world.follower();
    const RequestId request = world.ask(asker, MaintenanceSet{id(2), Maintenance::off});
    const ClusterEntry copy = world.copy_of(request, asker);
    REQUIRE(world.fate(request) == "already");
    world.set(2, Maintenance::on);
    world.deliver(copy);
    CHECK(world.is_maintained(2));
    world.forget();
    world.deliver(copy);
    CHECK(world.is_maintained(2));
    CHECK(world.fault() == "");
}

TEST_CASE("answers: a deaf asker's request takes effect once") {
    Settings settings;
    bool has_snapshots = false;
    SUBCASE("it catches up by the log") { settings.ledger.kept_entries = 10'000; }
    SUBCASE("it catches up by a snapshot") {
        settings.ledger.log_bytes_compact = 1024;
        settings.ledger.kept_entries = 4;
        has_snapshots = true;
    }
    Cluster world(settings);
    const MemberId asker = world.follower();
    world.cut(world.coordinator(), asker);
    const RequestId request = world.ask(asker, MaintenanceSet{id(2), Maintenance::on}, 5min);
    REQUIRE(world.run_until(1s, [&] { return world.is_maintained(2); }));
    world.set(2, Maintenance::off);
    world.forget();
    world.heal();
    CHECK(world.fate(request) == (has_snapshots ? "expired" : "accepted"));
    if (has_snapshots) CHECK(world.answer(request)->was_sent);
    world.run(2s);
    CHECK_FALSE(world.is_maintained(2));
    CHECK(world.fault() == "");
}

TEST_CASE("answers: a request counts as withdrawn only by an entry") {
    Cluster world;
    const MemberId asker = world.follower();
    const MemberId away = id(6 - asker.value - world.coordinator().value);
    world.crash(away);
    world.run(6s);
    const RequestId request = world.ask(asker, KeyAdded{key(7)}, 2s);
    const ClusterEntry copy = world.copy_of(request, asker);
    world.run(1900ms);
    bool is_withdrawn = true;
    SUBCASE("the coordinator commits the withdrawal") {}
    SUBCASE("it does not hear of it") {
        world.cut(asker, world.coordinator());
        is_withdrawn = false;
    }
    REQUIRE(world.fate(request) == "expired");
    CHECK(world.answer(request)->was_sent == !is_withdrawn);
    CHECK(world.answer(request)->blocker == Blocker::members_behind);
    world.heal();
    world.start(away);
    world.run(5s);
    world.deliver(copy);
    CHECK(world.state(asker.value).keys.size() == (is_withdrawn ? 1 : 2));
    CHECK(world.fault() == "");
}

TEST_CASE("answers: a barrier confirms the state for three seconds from its question") {
    Cluster world;
    const MemberId asker = world.follower();
    world.run(4s);
    const auto has_recent_read_barrier = [&] { return world.has_recent_read_barrier(asker); };
    CHECK_FALSE(has_recent_read_barrier());
    REQUIRE(world.fate(world.ask(asker, NoChange{})) == "already");
    CHECK(has_recent_read_barrier());
    world.run(3100ms);
    CHECK_FALSE(has_recent_read_barrier());

    world.isolate(asker);
    const RequestId late = world.ask(asker, NoChange{});
    world.run(4s);
    world.heal();
    REQUIRE(world.fate(late) == "already");
    CHECK_FALSE(has_recent_read_barrier());
}

}  // namespace inquest::test::answers_test

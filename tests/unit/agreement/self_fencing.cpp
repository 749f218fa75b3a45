// How members time a condemned node's self-fencing, and when the coordinator commits the receipt.
#include "tests/unit/agreement/self_fencing.hpp"

#include "heartbeat/agreement/self_reports.hpp"
#include "tests/unit/agreement/armed.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace inquest::test::self_fencing_test {

using namespace agreement;
using Stage = KnownCondemnation::Stage;

namespace {

/// In which one has said its self-fencing times, and is condemned.
class CondemnedWorld : public ArmedWorld {
 public:
    explicit CondemnedWorld(const std::optional<Watchdog>& watchdog = card) {
        leader = coordinator();
        lost = followers()[0];
        other = followers()[1];
        if (watchdog) say_self_fencing(*watchdog);
        move(leader, missed({lost}));
        REQUIRE(soon_told(lost, Stage::committed));
        run(1s);
    }

    void say_self_fencing(const Watchdog& watchdog) {
        const std::uint64_t timings = state(leader.value).timing_index;
        const SelfFencingSet said{lost, Incarnation(1), timings, watchdog};
        REQUIRE(fate(ask(said.member, said)) == "accepted");
    }
    Duration wait() const {
        const ClusterState& agreed = state(leader.value);
        return self_fence_wait(*agreed.member(lost)->self_fencing, agreed.timing.margin);
    }
    Proposals elapsed(Duration waited) const {
        Proposals proposals;
        proposals.elapsed.push_back({lost, condemnation(lost).index, waited});
        return proposals;
    }
    Proposals since_grant(Duration age) const {
        Proposals proposals;
        proposals.elapsed_since_grant = elapsed(age).elapsed;
        proposals.voters_settled = member(leader.value).ledger_view().voters_settled.value();
        return proposals;
    }
    /// The coordinator proposes that, after the reports under way have arrived.
    bool makes_receipt(const Proposals& proposals) {
        run(1s);
        move(leader, proposals);
        return soon_told(lost, Stage::fenced);
    }
    /// Entries in the leader's log, whether they are agreed on or not.
    std::uint64_t written() const { return member(leader.value).ledger().log().last().value; }
    /// Entries of this kind that the leader has applied.
    template <typename Body>
    int applied() const {
        int count = 0;
        for (const Applied& each : heard(leader.value).applied)
            count += std::holds_alternative<Body>(each.entry.body) ? 1 : 0;
        return count;
    }

    MemberId leader;
    MemberId lost;
    MemberId other;
};

}  // namespace

TEST_CASE("agreement: a lease is no longer than timings allow that stand in the log") {
    ArmedWorld world;
    const MemberId leader = world.coordinator();
    const auto at_most = [&](MemberId at) {
        return world.member(at.value).ledger_view().lease_at_most;
    };
    REQUIRE(at_most(leader) == Duration::max());
    // They all write it, and the leader does not hear of that.
    for (const MemberId follower : world.followers()) world.cut(follower, leader);
    const RequestId change = world.ask(leader, with_lease(world.state(leader.value), 10s));
    CHECK_MESSAGE(at_most(leader) == 10s, "in the same step");
    world.run(20ms);
    for (const MemberId each : world.running()) {
        CHECK(at_most(each) == 10s);
        CHECK(world.state(each.value).timing.lease == 30s);
    }
    world.heal();
    CHECK(world.fate(change) == "accepted");
    world.run(3s);
    for (const MemberId each : world.running()) {
        CHECK(world.state(each.value).timing.lease == 10s);
        CHECK_MESSAGE(at_most(each) == Duration::max(), "they have had their turn");
    }
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: timings that are truncated shorten no lease any more") {
    ArmedWorld world;
    const MemberId leader = world.coordinator();
    const auto at_most = [&] { return world.member(leader.value).ledger_view().lease_at_most; };
    world.isolate(leader);
    world.ask(leader, with_lease(world.state(leader.value), 10s), 1s);
    REQUIRE(at_most() == 10s);
    SUBCASE("by another coordinator") {}
    SUBCASE("after a restart, which forgets nothing") {
        world.run(50ms);  // written, and nobody else has it
        world.crash(leader);
        world.start(leader);
        CHECK(at_most() == 10s);
    }
    REQUIRE(world.run_until(
        10s, [&] { return world.coordinator() != no_member_id && world.coordinator() != leader; }));
    world.run(1s);
    CHECK_MESSAGE(at_most() == 10s, "it knows nothing of that yet");
    world.heal();
    CHECK(world.run_until(5s, [&] { return at_most() == Duration::max(); }));
    CHECK(world.state(leader.value).timing.lease == 30s);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: of several timings that wait for their turn the shortest lease holds") {
    ArmedWorld world;
    const MemberId behind = world.follower();
    const auto at_most = [&] { return world.member(behind.value).ledger_view().lease_at_most; };
    const ledger::Index committed = world.member(behind.value).ledger().committed();
    for (const Duration lease : {60s, 8s, 20s}) {
        const TimingSet set = with_lease(world.state(behind.value), lease);
        REQUIRE(world.fate(world.ask(world.coordinator(), set)) == "accepted");
    }
    world.run(3s);
    world.crash(behind);
    world.disk(behind).kept.commit = committed;  // it had not written yet how far that goes
    world.isolate(behind);
    world.start(behind);
    CHECK(world.state(behind.value).timing.lease == 30s);
    CHECK(at_most() == 8s);
    world.heal();
    CHECK(world.run_until(5s, [&] { return at_most() == Duration::max(); }));
    CHECK(world.state(behind.value).timing.lease == 20s);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a core is told how long to wait only where its end is a proof") {
    struct Row {
        const char* why;
        std::optional<Watchdog> watchdog;
        bool told;
    };
    const Row rows[] = {
        {"it resets itself", card, true},
        {"it may fail to", doubtful, false},
        {"it has not said so", std::nullopt, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const CondemnedWorld world(row.watchdog);
        for (const MemberId each : world.running()) {
            const auto known = world.known(each, world.lost);
            REQUIRE(known.has_value());
            CHECK(known->receipt == Receipt::none);
            CHECK(known->self_fence_wait ==
                  (row.told ? std::optional(world.wait()) : std::nullopt));
        }
        if (row.told) CHECK(world.wait() == 39'579'040us);
    }
}

TEST_CASE("agreement: nobody waits for what is not committed") {
    ArmedWorld world;
    const MemberId leader = world.coordinator();
    const MemberId lost = world.follower();
    const SelfFencingSet said{lost, Incarnation(1), world.state(leader.value).timing_index, card};
    REQUIRE(world.fate(world.ask(said.member, said)) == "accepted");
    const Proposals proposals = world.missed({lost});
    world.isolate(leader);
    world.move(leader, proposals);
    const auto known = world.known(leader, lost);
    REQUIRE(known.has_value());
    CHECK(known->stage == Stage::appended);
    CHECK_FALSE(known->self_fence_wait.has_value());
}

TEST_CASE("agreement: the coordinator makes a receipt of the wait, once and not too soon") {
    CondemnedWorld world;
    const std::uint64_t before = world.written();
    world.move(world.leader, world.elapsed(world.wait() - 1ns));
    CHECK_MESSAGE(world.written() == before, "a moment too soon");
    world.move(world.other, world.elapsed(world.wait()));
    world.run(1s);
    CHECK_MESSAGE(world.written() == before, "the coordinator's stopwatch counts alone");
    Proposals wrong = world.elapsed(world.wait());
    --wrong.elapsed[0].condemnation;
    world.move(world.leader, wrong);
    CHECK_MESSAGE(world.written() == before, "no such condemnation stands");

    const Proposals proposals = world.elapsed(world.wait());
    for (int wake = 0; wake < 5; ++wake) world.move(world.leader, proposals);
    CHECK_MESSAGE(world.written() == before + 1, "while it is on its way");
    REQUIRE(world.soon_told(world.lost, Stage::fenced));
    for (int wake = 0; wake < 5; ++wake) {
        world.move(world.leader, proposals);
        world.run(10ms);
    }
    CHECK(world.written() == before + 1);
    CHECK(world.applied<SelfFenceElapsed>() == 1);
    for (const MemberId each : world.running())
        CHECK(world.known(each, world.lost)->receipt == Receipt::self_fence_elapsed);

    world.move(world.leader, world.heard_again(world.lost));
    CHECK_MESSAGE(world.soon_told(world.lost, std::nullopt), "whoever is heard is heard");
    world.move(world.leader, proposals);
    CHECK(world.applied<SelfFenceElapsed>() == 1);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: the wait counts from the youngest last grant of a majority") {
    CondemnedWorld world;
    const Proposals own = world.since_grant(1h);
    CHECK_FALSE_MESSAGE(world.makes_receipt(own), "the coordinator alone is no majority");
    world.move(world.lost, own);
    CHECK_FALSE_MESSAGE(world.makes_receipt(own), "the condemned member does not count");
    Proposals stale = own;
    --stale.elapsed_since_grant[0].condemnation;
    world.move(world.other, stale);
    CHECK_FALSE_MESSAGE(world.makes_receipt(own), "that report names another condemnation");
    world.move(world.other, world.since_grant(world.wait() - 1ns));
    CHECK_FALSE_MESSAGE(world.makes_receipt(own), "the other voter has granted later");

    world.move(world.other, world.since_grant(world.wait()));
    CHECK_FALSE(world.makes_receipt(world.since_grant(world.wait() - 1ns)));
    Proposals among_other_voters = own;
    --among_other_voters.voters_settled;
    CHECK_FALSE(world.makes_receipt(among_other_voters));
    CHECK(world.makes_receipt(own));
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a voter reports no last grant while its disk is behind") {
    CondemnedWorld world;
    const Proposals proposals = world.since_grant(1h);
    world.weather.write_max = 200ms;
    world.ask(world.leader, with_lease(world.state(world.leader.value), 29s));
    REQUIRE(world.run_until(5s, [&] { return !world.member(world.other.value).is_durable(); }));
    world.move(world.other, proposals);
    CHECK_FALSE(world.makes_receipt(proposals));
    world.move(world.other, proposals);
    CHECK(world.makes_receipt(proposals));
}

TEST_CASE("agreement: no receipt is made where waiting proves nothing") {
    for (const std::optional<Watchdog>& watchdog : {std::optional(doubtful), {}}) {
        CondemnedWorld world(watchdog);
        const std::uint64_t before = world.written();
        world.move(world.leader, world.elapsed(1h));
        world.run(1s);
        CHECK(world.written() == before);
        CHECK(world.all_told(world.lost, Stage::committed));
    }
}

TEST_CASE("agreement: who is held proves itself too") {
    ArmedWorld world(5);
    const MemberId leader = world.coordinator();
    const std::vector<MemberId> lost{world.followers()[0], world.followers()[1]};
    for (const MemberId each : lost) {
        const SelfFencingSet said{each, Incarnation(1), world.state(leader.value).timing_index,
                                  card};
        REQUIRE(world.fate(world.ask(said.member, said)) == "accepted");
    }
    world.move(leader, world.missed(lost));
    for (const MemberId each : lost) REQUIRE(world.soon_told(each, Stage::held));
    REQUIRE(world.known(leader, lost[0])->self_fence_wait.has_value());
    Proposals proposals;
    for (const MemberId each : lost)
        proposals.elapsed.push_back({each, world.condemnation(each).index, 40s});
    // One after the other: each is said again at each wake.
    CHECK(world.run_until(5s, [&] {
        world.move(leader, proposals);
        return world.all_told(lost[0], Stage::fenced) && world.all_told(lost[1], Stage::fenced);
    }));
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: an acquittal on its way comes before any receipt") {
    CondemnedWorld world;
    const std::uint64_t before = world.written();
    Proposals proposals = world.heard_again(world.lost);
    proposals.elapsed = world.elapsed(world.wait()).elapsed;
    world.move(world.leader, proposals);
    CHECK(world.written() == before + 1);
    world.move(world.leader, proposals);
    CHECK(world.written() == before + 1);
    CHECK(world.soon_told(world.lost, std::nullopt));
    world.run(1s);
    CHECK(world.applied<SelfFenceElapsed>() == 0);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a coordinator that cannot agree on anything proves nothing") {
    CondemnedWorld world;
    const Proposals proposals = world.elapsed(world.wait());
    const std::uint64_t before = world.written();
    SUBCASE("it has no room") {
        world.tell_space(world.leader, AgreementWorld::Space::low);
        world.move(world.leader, proposals);
        CHECK(world.written() == before);
    }
    SUBCASE("it is alone") {
        world.isolate(world.leader);
        world.move(world.leader, proposals);
        CHECK(world.told(world.leader, world.lost) == Stage::committed);
        world.run(2s);
        CHECK(world.told(world.leader, world.lost) == Stage::committed);
        world.heal();
        REQUIRE(world.run_until(10s, [&] {
            if (world.coordinator() != no_member_id) world.move(world.coordinator(), proposals);
            return world.all_told(world.lost, Stage::fenced);
        }));
    }
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a condemned node without guests is proven by its own word") {
    CondemnedWorld world(std::nullopt);
    const NoVmsDeclared said{world.lost, world.condemnation(world.lost).index};
    CHECK(world.fate(world.ask(world.lost, said)) == "accepted");
    CHECK(world.soon_told(world.lost, Stage::fenced));
    CHECK(world.known(world.other, world.lost)->receipt == Receipt::no_vms);
    CHECK(world.fate(world.ask(world.lost, said)) == "refused: already");
}

}  // namespace inquest::test::self_fencing_test

// The ledger's timeouts follow the agreed timing, without a restart.
#include "tests/unit/agreement/world.hpp"

#include <doctest/doctest.h>

namespace inquest::test::timeouts_test {

using namespace agreement;

namespace {

constexpr Timing slow{.beat_interval = 1s, .path_limit = 5s, .condemn_after = 30s, .lease = 60s};

void push(AgreementWorld& world, const Timing& timing) {
    REQUIRE(world.fate(world.ask(world.coordinator(), TimingSet{timing})) == "accepted");
    world.run(3s);
}

ledger::Term term(const AgreementWorld& world) {
    return world.member(world.coordinator().value).ledger().term();
}

std::uint64_t idle_steps(AgreementWorld& world) {
    const std::uint64_t before = world.steps();
    world.run(10s);
    return world.steps() - before;
}

}  // namespace

TEST_CASE("agreement: a pushed timing decides how long a coordinator may be silent") {
    AgreementWorld world(1);
    world.grow_to(3);
    const ledger::Term first = term(world);
    const auto interrupt = [&] {
        world.isolate(world.coordinator());
        world.run(1200ms);
        world.heal();
        world.run(5s);
    };
    push(world, slow);
    interrupt();
    CHECK(term(world) == first);
    push(world, Timing{});
    CHECK(term(world) == first);
    interrupt();
    CHECK(term(world) > first);
    CHECK(world.fault().empty());
}

TEST_CASE("agreement: an idle cluster with slow heartbeats has less to do") {
    AgreementWorld world(2);
    world.grow_to(3);
    world.run(5s);
    const std::uint64_t usual = idle_steps(world);
    push(world, slow);
    CHECK(idle_steps(world) < usual * 2 / 3);
}

TEST_CASE("agreement: with slow timings the coordinator sends fewer heartbeats") {
    CHECK(with_timeouts({}, slow).append_interval == 500ms);
    CHECK(with_timeouts({}, Timing{}).append_interval == 100ms);
}

}  // namespace inquest::test::timeouts_test

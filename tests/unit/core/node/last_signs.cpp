// What a silent peer's card and kernel still say of it, and how near a peer that is well has come
// to being missed. None of it changes a verdict; it is told to whoever asks.
#include "tests/unit/core/node/machine.hpp"

#include <doctest/doctest.h>

namespace inquest::test::machine::last_signs_test {
namespace {

constexpr PathId lan{0};

bool says(const Machine& machine, const char* words) {
    return machine.explain("n3").find(words) != std::string::npos;
}

Duration margin_of(const Machine& machine, std::string_view peer) {
    for (const PeerReport& each : machine.report().peers) {
        if (each.name == peer) return each.margin.value();
    }
    return Duration(-1);
}

/// n3's software has stood still for two seconds, and its card answers.
Machine with_hung_third(const PulseWaits& waits) {
    Machine machine = leased();
    machine.third_speaks = false;
    machine.n2_hears_third = false;
    for (int i = 0; i < 20; ++i) {
        const PulseCount count{others_boot, Session(9), 77};
        machine.tell(PulseSeen{n3, lan, count, machine.now().now, waits});
        machine.run(100ms);
    }
    return machine;
}

}  // namespace

TEST_SUITE("core.last_signs") {
    TEST_CASE("who stands still is told with what it waited for then") {
        const Machine machine = with_hung_third({.disk = 12s, .guard = 20ms});
        CHECK(says(machine, "n3 is hung"));
        CHECK(says(machine, "its disk had not answered for 12s then"));
        CHECK_FALSE(says(machine, "VM guard"));
    }

    TEST_CASE("who waited for nothing is told without") {
        const Machine machine = with_hung_third({});
        CHECK(says(machine, "n3 is hung"));
        CHECK_FALSE(says(machine, "had not answered"));
    }

    TEST_CASE("a connection that the peer's kernel ended tells of a process that died") {
        Machine machine = without_third();
        CHECK_FALSE(says(machine, "closed the connection"));
        machine.tell(ConnectionClosed{n3, lan, machine.now().now});
        CHECK(says(machine, "n3 is lost"));
        CHECK(says(machine, "its kernel has closed the connection since"));

        machine.third_speaks = true;
        machine.run(1s);
        machine.third_speaks = false;
        machine.run(1s);
        CHECK_MESSAGE(!says(machine, "closed the connection"), "it was heard again since");
    }

    TEST_CASE("the margin is what was left of path_limit at the worst") {
        Machine machine = leased();
        const Duration limit = timing().path_limit;
        CHECK(margin_of(machine, "n3") <= limit - timing().beat_interval);
        CHECK(margin_of(machine, "n3") >= limit - 2 * timing().beat_interval);

        machine.third_speaks = false;
        machine.run(200ms);
        machine.third_speaks = true;
        machine.run(1s);
        const Duration narrow = margin_of(machine, "n3");
        CHECK(narrow <= limit - 200ms);
        CHECK_MESSAGE(narrow > 0s, "it was not silent");
        machine.run(30s);
        CHECK_MESSAGE(margin_of(machine, "n3") == narrow, "and that is remembered for a while");
        machine.run(2min);
        CHECK(margin_of(machine, "n3") > narrow);

        machine.third_speaks = false;
        machine.run(1s);
        CHECK(margin_of(machine, "n3") == 0s);
    }
}

}  // namespace inquest::test::machine::last_signs_test

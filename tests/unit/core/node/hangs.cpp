// A peer that was seen to hang is awaited only until its watchdog is overdue.
#include "tests/unit/core/node/machine.hpp"

#include <doctest/doctest.h>

namespace inquest::test::machine::hangs_test {
namespace {

constexpr PathId fabric{0};

Timing patient() {
    Timing result = timing(30s);
    result.condemn_after = 10s;
    return result;
}

/// n3 has stood still for two seconds, and its adapter has answered until now.
struct Hang {
    explicit Hang(Incarnation committed = others_boot) {
        LedgerView view = armed();
        view.boots.push_back({n3, committed, committed.value, false, 5s});
        machine.tell(view);
        machine.run(2s);
        machine.third_speaks = machine.n2_hears_third = false;
        read_pulse(77, 2s);
    }
    void read_pulse(std::uint64_t count, Duration length) {
        for (Duration passed{}; passed < length; passed += 100ms) {
            machine.tell(
                PulseSeen{n3, fabric, {others_boot, Session(9), count}, machine.now().now});
            machine.run(100ms);
        }
    }
    void check_condemned_in(Duration length) {
        const auto has_called = [&] {
            return machine.explain("n3").find("has called for its") != std::string::npos;
        };
        machine.run(length - 300ms);
        CHECK_FALSE(has_called());
        machine.run(600ms);
        CHECK(has_called());
    }

    Machine machine{patient()};
};

}  // namespace

TEST_SUITE("core.hangs") {
    TEST_CASE("the hang is remembered when the adapter stops answering") {
        Hang().check_condemned_in(3s);
    }

    TEST_CASE("a pulse that advances voids it") {
        Hang hang;
        hang.read_pulse(78, 100ms);
        hang.check_condemned_in(8s);
    }

    TEST_CASE("a second hang counts from its own start") {
        Hang hang;
        hang.read_pulse(78, 2s);
        hang.check_condemned_in(3s);
    }

    TEST_CASE("a kernel that closes the connection voids it") {
        Hang hang;
        hang.machine.tell(ConnectionClosed{n3, fabric, hang.machine.now().now});
        hang.check_condemned_in(8s);
    }

    TEST_CASE("the watchdog of an earlier boot says nothing") {
        Hang(Incarnation(1)).check_condemned_in(8s);
    }
}

}  // namespace inquest::test::machine::hangs_test

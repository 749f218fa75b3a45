// The short time fields of a beat must not wrap, or a dead node would seem to have been heard.
#include "tests/unit/core/node/machine.hpp"

#include <doctest/doctest.h>

namespace inquest::test::machine::long_silence_test {

TEST_CASE("a silence that is too long for a beat's fields is sent as unknown") {
    Machine machine;
    machine.run(1s);
    machine.third_speaks = false;
    const auto row_after = [&](Duration more) {
        machine.run(more);
        REQUIRE(machine.last_beat.row[1].peer == n3);
        return machine.last_beat.row[1];
    };
    CHECK(row_after(4s).echo.has_value());
    CHECK(!row_after(1s).echo.has_value());
    CHECK(row_after(60s).age_ms == doctest::Approx(65'000).epsilon(0.005));
    CHECK(row_after(1s).age_ms == age_unknown_ms);
}

}  // namespace inquest::test::machine::long_silence_test

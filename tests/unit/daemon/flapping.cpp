// Who flaps, and since when it is calm: changes in a window, counted.
#include "heartbeat/daemon/network/flapping.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::daemon::flapping_test {

using namespace std::chrono_literals;

namespace {

const Subject path{.name = "lan-a to n2", .peer = "n2", .path = "lan-a"};

}  // namespace

TEST_CASE("flapping: one change too many within the window") {
    struct Row {
        const char* why;
        int changes;
        Duration apart;
        bool flaps;
    };
    const Row rows[] = {
        {"six may be three pulled plugs", 6, 10s, false},
        {"seven are too many", 7, 10s, true},
        {"seven that fill the window exactly", 7, 50s, true},
        {"seven that are further apart", 7, 51s, false},
        {"for ever, but slowly", 100, 51s, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Flapping flapping;
        int told = 0;
        for (int i = 0; i < row.changes; ++i) {
            const Way way = i % 2 == 0 ? Way::down : Way::up;
            told += flapping.went(path, way, at(1h + i * row.apart)) ? 1 : 0;
        }
        CHECK(told == (row.flaps ? 1 : 0));
        CHECK(flapping.flaps(path.name) == row.flaps);
    }
}

TEST_CASE("flapping: what is said twice is no change") {
    Flapping flapping;
    for (int i = 0; i < 100; ++i) {
        CHECK_FALSE(flapping.went(path, Way::up, at(i * 1s)).has_value());
        CHECK_FALSE(
            flapping.went({.name = "another", .peer = "", .path = ""}, Way::down, at(i * 1s))
                .has_value());
    }
    CHECK(flapping.flapping().empty());
}

TEST_CASE("flapping: it is over after a whole window without a change, and says what was held") {
    Flapping flapping;
    Instant now = at(1h);
    const auto change = [&](Way way) {
        now += 1s;
        return flapping.went(path, way, now);
    };
    for (int i = 0; i < 3; ++i) {
        CHECK_FALSE(change(Way::down).has_value());
        CHECK_FALSE(change(Way::up).has_value());
    }
    const auto begins = change(Way::down);
    REQUIRE(begins.has_value());
    CHECK(begins->changes == 7);
    CHECK(begins->within == 6s);
    CHECK(begins->calm_at == now + 5min);

    now += 4min;
    CHECK(flapping.take_calm(now).empty());
    CHECK_FALSE(change(Way::up).has_value());
    CHECK_FALSE(change(Way::down).has_value());
    CHECK(flapping.flapping().front().held == 2);
    CHECK(flapping.take_calm(now + 5min - 1ns).empty());
    const auto calm = flapping.take_calm(now + 5min);
    REQUIRE(calm.size() == 1);
    CHECK(calm.front().held == 2);
    CHECK((calm.front().way == Way::down));
    CHECK_FALSE(flapping.flaps(path.name));
    CHECK(flapping.take_calm(now + 1h).empty());

    // It begins to count anew, from where it stands.
    now += 1h;
    for (int i = 0; i < 3; ++i) {
        CHECK_FALSE(change(Way::up).has_value());
        CHECK_FALSE(change(Way::down).has_value());
    }
    CHECK(change(Way::up).has_value());
}

TEST_CASE("flapping: names without end take no memory without end") {
    Flapping flapping;
    for (int name = 0; name < 5000; ++name) {
        for (int i = 0; i < 7; ++i)
            flapping.went({.name = std::to_string(name), .peer = "", .path = ""},
                          i % 2 == 0 ? Way::down : Way::up, at(1h));
    }
    CHECK(flapping.flapping().size() == 1024);
}

}  // namespace inquest::daemon::flapping_test

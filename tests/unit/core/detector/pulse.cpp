// A peer whose memory is read: its software moves, stands still, or cannot be seen.
#include "heartbeat/core/detector/pulse_watch.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string_view>

namespace inquest::pulse_test {
namespace {

using namespace std::chrono_literals;

constexpr Duration limit = 400ms;
constexpr Duration stands = 1s;

constexpr PulseCount count(std::uint64_t iterations, std::uint32_t session = 1) {
    return {Incarnation(1), Session(session), iterations};
}

std::string_view judged(const PulseWatch& watch, Duration now) {
    return word(watch.judge(at(now), limit, stands));
}

}  // namespace

TEST_SUITE("core.pulse") {
    TEST_CASE("what nobody has read says nothing") {
        CHECK(judged({}, 10s) == "silent");
        CHECK(PulseWatch{}.next_deadline(limit, stands) == never);
    }

    TEST_CASE("a pulse that moves is a sign of life for as long as a beat would be") {
        PulseWatch watch;
        for (int i = 0; i < 10; ++i) {
            const Duration now = 10s + i * 250ms;
            watch.read(count(100 + static_cast<std::uint64_t>(i)), at(now));
            CHECK(judged(watch, now + 200ms) == "late");
        }
        // The machine has lost its power: its card answers no more.
        CHECK(judged(watch, 12250ms + limit - 1ns) == "late");
        CHECK(judged(watch, 12250ms + limit) == "silent");
        CHECK(judged(watch, 1min) == "silent");
    }

    TEST_CASE("one that is read and stands still is frozen after the limit") {
        PulseWatch watch;
        for (int i = 0; i <= 8; ++i) watch.read(count(100), at(10s + i * 250ms));
        CHECK(judged(watch, 12s) == "frozen");
        CHECK(watch.moved() == at(10s));
        SUBCASE("until nothing answers any more") {
            CHECK(judged(watch, 12s + stands - 1ns) == "frozen");
            CHECK(judged(watch, 12s + stands) == "silent");
        }
        SUBCASE("until it moves") {
            watch.read(count(101), at(12250ms));
            CHECK(judged(watch, 12300ms) == "late");
        }
        SUBCASE("until there is another daemon") {
            watch.read(count(1, 2), at(12250ms));
            CHECK(judged(watch, 12300ms) == "late");
        }
        SUBCASE("and a recording of before changes nothing") {
            watch.read(count(99), at(12250ms));
            CHECK(judged(watch, 12300ms) == "frozen");
        }
    }

    TEST_CASE("one look does not tell whether it moves") {
        PulseWatch watch;
        watch.read(count(100), at(10s));
        CHECK(judged(watch, 10900ms) == "silent");
        watch.read(count(100), at(10900ms));
        CHECK(judged(watch, 10950ms) == "silent");
        watch.read(count(100), at(11s));
        CHECK(judged(watch, 11s) == "frozen");
    }

    TEST_CASE("what this node slept through counts against nobody") {
        PulseWatch watch;
        for (int i = 0; i <= 3; ++i) watch.read(count(100), at(10s + i * 250ms));
        watch.extend(5s, at(16s));
        CHECK(judged(watch, 16s) == "silent");
        CHECK(watch.moved() == at(15s));
    }
}

}  // namespace inquest::pulse_test

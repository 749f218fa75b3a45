// The middle and the worst hundredth of many values, in constant memory.
#include "heartbeat/core/detector/spread.hpp"

#include "heartbeat/core/detector/quality.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace inquest::spread_test {

using namespace std::chrono_literals;

namespace {

struct Times {
    int count;
    Duration length;
};

/// Right to an eighth.
bool is_about(Duration found, Duration truth) {
    return std::chrono::abs(found - truth) <= truth / 8;
}

}  // namespace

TEST_SUITE("core.spread") {
    TEST_CASE("lengths of time: p50 and p99") {
        struct Row {
            const char* why;
            std::vector<Times> values;
            Duration p50;
            Duration p99;
        };
        const Row rows[] = {
            {"one value is all there is", {{1, 180us}}, 180us, 180us},
            {"one in a hundred may be worse", {{99, 200us}, {1, 50ms}}, 200us, 200us},
            {"two in a hundred may not", {{98, 200us}, {2, 50ms}}, 200us, 50ms},
            {"old values are forgotten", {{5000, 10ms}, {5000, 200us}}, 200us, 200us},
            {"a new one alone changes nothing", {{2048, 200us}, {1, 1s}}, 200us, 200us},
            {"an RDMA card", {{100, 3us}}, 3us, 3us},
            {"nothing is shorter than this", {{10, 0ns}}, 1us, 1us},
            {"nor longer than that", {{10, 1h}}, 8s, 8s},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            TimeSpread spread;
            for (const Times& each : row.values) {
                for (int i = 0; i < each.count; ++i) spread.add(each.length);
            }
            const auto found = spread.percentiles();
            REQUIRE(found.has_value());
            CHECK(is_about(found->p50, row.p50));
            CHECK(is_about(found->p99, row.p99));
        }
        CHECK_FALSE(TimeSpread().percentiles().has_value());
    }

    TEST_CASE("each length comes back right to an eighth") {
        for (Duration length = 1us; length < 8s; length += length / 7 + 1us) {
            CAPTURE(length.count());
            TimeSpread spread;
            spread.add(length);
            CHECK(is_about(spread.percentiles()->p50, length));
        }
    }

    TEST_CASE("losses: steady ones show in p50, bursts in p99") {
        struct Row {
            const char* why;
            int blocks;           ///< of 64 beats
            int burst_every;      ///< blocks; 0: none
            std::uint64_t steps;  ///< from each beat to the next
            double p50;
            double p99;
        };
        const Row rows[] = {
            {"nothing is lost", 100, 0, 1, 0, 0},
            {"every other beat is lost", 100, 0, 2, 0.5, 0.5},
            {"a burst now and then", 100, 10, 1, 0, 0.5},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            LossSpread spread;
            for (int block = 0; block < row.blocks; ++block) {
                const bool is_burst = row.burst_every > 0 && block % row.burst_every == 0;
                if (is_burst) spread.heard(33);
                for (std::uint64_t due = is_burst ? 33 : 0; due < 64; due += row.steps)
                    spread.heard(row.steps);
            }
            const auto found = spread.percentiles();
            REQUIRE(found.has_value());
            CHECK(found->p50 == doctest::Approx(row.p50));
            CHECK(found->p99 == doctest::Approx(row.p99));
        }
    }

    TEST_CASE("losses: a long silence counts as some blocks, and costs no more") {
        LossSpread spread;
        for (int i = 0; i < 64 * 20; ++i) spread.heard(1);
        spread.heard(~std::uint64_t{0});
        const auto found = spread.percentiles();
        REQUIRE(found.has_value());
        CHECK(found->p50 == 0);
        CHECK(found->p99 == 1);
        CHECK_FALSE(LossSpread().percentiles().has_value());
    }

    TEST_CASE("jitter is what follows each other, not what differs from the mean") {
        Quality slow_change;
        Quality shaken;
        for (int i = 0; i < 1000; ++i) {
            slow_change.round_trip(1ms + i * 1us);
            shaken.round_trip(i % 2 == 0 ? 1ms : 2ms);
        }
        CHECK(is_about(slow_change.jitter()->p99, 1us));
        CHECK(is_about(shaken.jitter()->p50, 1ms));
        Quality one;
        one.round_trip(1ms);
        CHECK(one.rtts().has_value());
        CHECK_FALSE(one.jitter().has_value());
    }
}

}  // namespace inquest::spread_test

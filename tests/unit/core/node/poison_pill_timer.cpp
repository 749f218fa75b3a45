// "You are condemned", read from a disk: when a node believes it.
#include "heartbeat/core/node/poison_pill_timer.hpp"

#include "tests/unit/core/node/machine.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <vector>

namespace inquest::warning_test {
namespace {

using namespace std::chrono_literals;

constexpr Duration delay = 1200ms;

TEST_CASE("warning: a word is believed once it has stood for long enough, and once") {
    struct Read {
        Duration when;
        std::uint64_t condemnation;
    };
    struct Row {
        const char* why;
        std::vector<Read> reads;
        std::vector<Duration> believed;
    };
    const Row rows[] = {
        {"read once", {{0s, 7}}, {}},
        {"it stands", {{0s, 7}, {400ms, 7}, {800ms, 7}, {1200ms, 7}, {1600ms, 7}}, {1200ms}},
        {"taken away in time, as for a node that is heard again",
         {{0s, 7}, {400ms, 7}, {800ms, 7}},
         {}},
        {"it still stands when the disk is there again", {{0s, 7}, {9s, 7}}, {9s}},
        {"another condemnation begins anew",
         {{0s, 7}, {400ms, 7}, {800ms, 8}, {1200ms, 8}, {2000ms, 8}},
         {2000ms}},
        {"the same one is no news, however long it stands",
         {{0s, 7}, {1200ms, 7}, {2400ms, 7}, {60s, 7}, {61s, 7}, {62s, 7}},
         {1200ms}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        PoisonPillTimer warning;
        std::vector<Duration> believed;
        for (const Read& read : row.reads) {
            if (warning.on_seen(read.condemnation, at(1000s + read.when), delay))
                believed.push_back(read.when);
        }
        CHECK(believed == row.believed);
    }
}

/// The word is read from the disk four times a second for so long.
void read_word(test::machine::Machine& machine, Duration length) {
    for (Duration passed{}; passed < length; passed += 250ms) {
        machine.tell(PoisonPillSeen{test::machine::entry});
        machine.run(250ms);
    }
}

TEST_CASE("warning: it ends a lease before its time, and nothing else") {
    test::machine::Machine machine = test::machine::leased();
    machine.grants = false;
    read_word(machine, 1s);
    CHECK_MESSAGE(machine.remaining() > 0s, "a word that has not stood for long is no reason");
    read_word(machine, 500ms);
    CHECK(machine.remaining() == 0s);
    CHECK(machine.explain("n1").find("members say over a disk that it is condemned, by entry 17") !=
          std::string::npos);
    CHECK(machine.elapsed().empty());
    machine.grants = true;
    machine.run(1s);
    CHECK_MESSAGE(machine.remaining() > 0s,
                  "voters grant again: the condemnation stands no more, whatever the disk says");
    read_word(machine, 2s);
    CHECK(machine.remaining() > 0s);
}

}  // namespace
}  // namespace inquest::warning_test

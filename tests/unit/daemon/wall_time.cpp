#include "heartbeat/daemon/host/wall_time.hpp"

#include <doctest/doctest.h>

namespace inquest::daemon::wall_time_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("wall time counts back from both clocks") {
    // 2026-11-22T14:02:07.5Z, at 100 s of the boot clock.
    const Clocks clocks{at(100s), 1795356127s + 500ms};
    struct Row {
        const char* why;
        Instant instant;
        const char* expect;
    };
    const Row rows[] = {
        {"now", at(100s), "2026-11-22T14:02:07.500000Z"},
        {"a second and a half ago", at(98500ms), "2026-11-22T14:02:06.000000Z"},
        {"microseconds are kept, nanoseconds are not", at(100s + 1999ns),
         "2026-11-22T14:02:07.500001Z"},
        {"before midnight", at(100s) - 15h, "2026-11-21T23:02:07.500000Z"},
    };
    for (const Row& row : rows) {
        INFO(std::string(row.why));
        CHECK(wall_time(row.instant, clocks) == row.expect);
    }
}

TEST_CASE("events: an entry that this node has missed says when it was requested") {
    CHECK(lateness_remark(60, 66) ==
          " (requested at 1970-01-01T00:01:00Z, by the requester's clock)");
    CHECK(lateness_remark(60, 65).empty());
    CHECK(lateness_remark(60, 30).empty());
    CHECK(lateness_remark(0, 66).empty());
}

}  // namespace
}  // namespace inquest::daemon::wall_time_test

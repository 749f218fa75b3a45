#include "heartbeat/daemon/supervisor/lease_file.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>

namespace inquest::daemon::lease_file_test {
namespace {

Identity daemon_of(std::uint32_t boot_tag, std::uint32_t session) {
    return {MemberId(1), Incarnation(4), Session(session), boot_tag};
}

TEST_CASE("lease file: only a later daemon of the same boot continues the stopwatches") {
    char run[] = "/tmp/inquest-unit-XXXXXX";
    REQUIRE(::mkdtemp(run) != nullptr);
    Stopwatches::All all;
    all.push_back({17, Stopwatch({at(100s), 90s})});
    all.push_back({18, Stopwatch()});
    LeaseFile(run, daemon_of(7, 1)).write(Stopwatches(all));

    const ClockSample later{at(130s), 121s};
    const auto elapsed = [&](const Identity& identity, std::uint64_t condemnation) {
        return LeaseFile(run, identity).inherited_stopwatches().elapsed(condemnation, later);
    };
    CHECK(elapsed(daemon_of(7, 2), 17) == 30s);
    CHECK_FALSE(elapsed(daemon_of(7, 2), 18).has_value());
    CHECK_FALSE(elapsed(daemon_of(8, 2), 17).has_value());
    CHECK_FALSE(elapsed(daemon_of(7, 1), 17).has_value());

    LeaseFile(run, daemon_of(7, 2)).write(Stopwatches());
    CHECK_FALSE(elapsed(daemon_of(7, 3), 17).has_value());
    std::filesystem::remove_all(run);
}

}  // namespace
}  // namespace inquest::daemon::lease_file_test

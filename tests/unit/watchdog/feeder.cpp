// The thread that feeds a blocking watchdog. A full pipe stands in for a BMC that hangs.
#include "heartbeat/watchdog/feeder.hpp"

#include "heartbeat/base/descriptor.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <string>
#include <unistd.h>

namespace inquest::watchdog::feeder_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("watchdog feeder: no feed waits behind a late one") {
    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    const Descriptor bmc(ends[0]);
    const Descriptor device(ends[1]);
    const int room = ::fcntl(device.get(), F_GETPIPE_SZ);
    std::string bytes(static_cast<std::size_t>(room), 'x');
    REQUIRE(::write(device.get(), bytes.data(), bytes.size()) == room);
    auto feeder = Feeder::start(device.get());
    REQUIRE(feeder.has_value());

    CHECK(feeder->feed() == 0);
    CHECK_FALSE(feeder->settle(20ms));
    for (int i = 0; i < 3; ++i) CHECK(feeder->feed() == EBUSY);
    REQUIRE(::read(bmc.get(), bytes.data(), bytes.size()) == room);
    REQUIRE(feeder->settle(60s));
    CHECK(feeder->feed() == 0);
    REQUIRE(feeder->settle(60s));
    CHECK(::read(bmc.get(), bytes.data(), bytes.size()) == 2);
}

TEST_CASE("watchdog feeder: the next feed reports a failed one") {
    const Descriptor device(::open("/dev/full", O_WRONLY | O_CLOEXEC));
    auto feeder = Feeder::start(device.get());
    REQUIRE(feeder.has_value());
    CHECK(feeder->feed() == 0);
    REQUIRE(feeder->settle(60s));
    CHECK(feeder->feed() == ENOSPC);
}

}  // namespace
}  // namespace inquest::watchdog::feeder_test

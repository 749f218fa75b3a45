// The owner oracle excuses a second copy of a VM only where a person's wrong word has caused it.
#include "tests/sim/judges/run.hpp"
#include "tests/unit/sim/timelines.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

namespace inquest::sim::owner_oracle_test {

TEST_CASE("owner oracle: confirm-off does not excuse a storage cut that is lifted") {
    const auto scenario = read(
        "topology 4 lan-a:udp:sw-a\n"
        "timing condemn_after 10s\n"
        "vms 4\n"
        "fence san\n"
        "10s cut n1 <-> n2 n3 n4\n"
        "10s libvirt-hang n1 30s\n"  // or its guard would pause the guest
        "22s confirm-off n1\n"
        "24s storage-restore n1\n"
        "35s end\n");
    REQUIRE(scenario);
    const Outcome outcome = run(*scenario, Authentication::sampled);
    CHECK(std::ranges::count(outcome.violations, "one-owner", &Violation::rule) == 1);
}

}  // namespace inquest::sim::owner_oracle_test

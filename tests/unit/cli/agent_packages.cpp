// Which package setup installs for a fence agent.
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "tests/unit/cli/board.hpp"

#include <doctest/doctest.h>

#include <fstream>

namespace inquest::cli::setup::agent_packages_test {

TEST_CASE("setup installs only the agent that it needs, where Debian has split them") {
    const Board board;
    const std::string file = board.root + "/debian_version";
    CHECK(package_of_agent("fence_ipmilan", file) == "fence-agents");
    std::ofstream(file) << "12.11\n";
    CHECK(package_of_agent("fence_redfish", file) == "fence-agents");
    std::ofstream(file) << "13.0\n";
    CHECK(package_of_agent("fence_ipmilan", file) == "fence-agents-ipmilan");
    CHECK(package_of_agent("fence_redfish", file) == "fence-agents-redfish");
}

}  // namespace inquest::cli::setup::agent_packages_test

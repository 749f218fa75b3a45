// What a rehearsal has shown, as people and programs read it.
#include "heartbeat/cli/commands/fence_test.hpp"

#include "heartbeat/cli/arguments/command_line.hpp"
#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::cli::fence_test_test {
namespace {

using namespace inquest::test;

constexpr MemberId n1(1);
constexpr MemberId n2(2);
constexpr MemberId n3(3);
const Screen terminal{.width = 80};

ClusterConfig cluster() {
    ClusterConfig made;
    for (int number = 1; number <= 3; ++number) {
        MemberConfig member;
        member.id = MemberId(static_cast<std::uint16_t>(number));
        member.name = "n" + std::to_string(number);
        made.members.push_back(member);
    }
    made.devices = {bmc(3), FenceDevice{.name = "pdu", .agent = "fence_apc", .run_by = {n2}}};
    made.members[2].fence = plan({"bmc-n3", "pdu+self", "operator"});
    return made;
}

wire::AgentReport seen(wire::AgentOutcome word) {
    const bool ready = word == wire::AgentOutcome::ready;
    return {
        .id = wire::AgentJobId(1),
        .answer = word,
        .why = ready ? "the status is on" : "the agent says that the login failed",
        .took = 412ms,
        .steps = {{"agent", wire::FenceStep::Outcome::good, 3ms, ""},
                  {"status", ready ? wire::FenceStep::Outcome::good : wire::FenceStep::Outcome::bad,
                   409ms, ready ? "on" : "login failed"}}};
}

}  // namespace

TEST_SUITE("cli fence test") {
    TEST_CASE("each part of each level, and only the devices that this node may ask are asked") {
        std::vector<std::string> asked;
        const Json test = fence_test(cluster(), n1, n3, [&](const FenceDevice& device) {
            asked.push_back(device.name);
            return seen(wire::AgentOutcome::ready);
        });
        CHECK(asked == std::vector<std::string>{"bmc-n3"});
        CHECK(fence_test_text(terminal, test) ==
              "device    result      took   detail\n"
              "bmc-n3    ready       412ms  on\n"
              "pdu       not tested  -      this node may not run it; test it from n2\n"
              "self      not tested  -      uses the watchdog; run `inquest doctor` on that\n"
              "                             node\n"
              "operator  not tested  -      needs an operator to run `inquest confirm-off`\n"
              "\n"
              "Fencing levels of n3: bmc-n3 (ready), pdu+self (not tested), operator (not\n"
              "tested).\n"
              "This test did not power off n3.\n");
        CHECK(fence_test_exit(test) == wire::Exit::healthy);
        CHECK(test["levels"][0]["parts"][0]["steps"][1]["took_ms"] == 409);
        CHECK(test["levels"][1]["parts"][0]["ready"].is_null());
    }

    TEST_CASE("a failed device is shown with its reason, and sets the exit code") {
        const auto tested = [](MemberId from) {
            return fence_test(cluster(), from, n3, [](const FenceDevice& device) {
                return seen(device.name == "pdu" ? wire::AgentOutcome::ready
                                                 : wire::AgentOutcome::failed);
            });
        };
        CHECK(fence_test_text(terminal, tested(n1))
                  .find("bmc-n3    NOT READY   412ms  the agent says that the login failed\n") !=
              std::string::npos);
        CHECK(fence_test_exit(tested(n1)) == wire::Exit::failed);
        CHECK_MESSAGE(fence_test_exit(tested(n2)) == wire::Exit::degraded,
                      "n2 may ask the pdu too");
    }

    TEST_CASE("a device in several levels is tested and shown once, with each cause once") {
        ClusterConfig twice = cluster();
        twice.members[2].fence = plan({"bmc-n3+pdu", "bmc-n3", "pdu"});
        std::vector<std::string> asked;
        const Json test = fence_test(twice, n2, n3, [&](const FenceDevice& device) {
            asked.push_back(device.name);
            if (device.name == "pdu") return seen(wire::AgentOutcome::ready);
            constexpr auto bad = wire::FenceStep::Outcome::bad;
            wire::AgentReport report = seen(wire::AgentOutcome::failed);
            report.why = "parameters: no ip";
            report.steps = {{"parameters", bad, 0ms, "no ip"},
                            {"monitor", bad, 1ms, "monitor failed: no route"},
                            {"status", bad, 1ms, "status failed: no route"}};
            return report;
        });
        CHECK(asked == std::vector<std::string>{"bmc-n3", "pdu"});
        CHECK(test["levels"][1]["parts"][0] == test["levels"][0]["parts"][0]);
        CHECK(fence_test_text(terminal, test) ==
              "device  result     took   detail\n"
              "bmc-n3  NOT READY  412ms  parameters: no ip; monitor failed: no route\n"
              "pdu     ready      412ms  on\n"
              "\n"
              "Fencing levels of n3: bmc-n3+pdu (NOT READY), bmc-n3 (NOT READY), pdu (ready).\n"
              "This test did not power off n3.\n");
    }

    TEST_CASE("a node without levels is not switched off by anything") {
        const Json test =
            fence_test(cluster(), n1, n2, [](const FenceDevice&) { return wire::AgentReport{}; });
        CHECK(fence_test_text(terminal, test) ==
              "n2 has no fencing levels, so no device can fence it.\n");
        CHECK(fence_test_exit(test) == wire::Exit::failed);
    }

    TEST_CASE("how it is typed") {
        const auto typed = parse_command({"fence", "test", "n3", "--json"});
        REQUIRE(typed.has_value());
        CHECK(typed->verb == Verb::fence_test);
        CHECK(typed->life.name == "n3");
        CHECK(typed->json);
        CHECK_FALSE(parse_command({"fence", "test"}).has_value());
        const auto revoked = parse_command({"confirm-off", "n3", "--revoke"});
        REQUIRE(revoked.has_value());
        CHECK(revoked->life.revoke);
    }
}

}  // namespace inquest::cli::fence_test_test

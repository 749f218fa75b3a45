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
        CHECK(fence_test_text(test) ==
              "level 1: bmc-n3\n"
              "  bmc-n3: ready after 412ms: the status is on\n"
              "    ok    agent            3ms  \n"
              "    ok    status         409ms  on\n"
              "level 2: pdu+self\n"
              "  pdu: not rehearsed: this node may not ask it: run this command on n2\n"
              "  self: not rehearsed: uses no device: see `self-fence` in `inquest doctor` on that "
              "node\n"
              "level 3: operator\n"
              "  operator: not rehearsed: waits for a person: `inquest confirm-off`\n"
              "Nothing was switched. A power-off of n3 would continue with `off`, and ask for the "
              "status until it is off.\n");
        CHECK(fence_test_exit(test) == wire::Exit::healthy);
        CHECK(test["levels"][0]["parts"][0]["steps"][1]["took_ms"] == 409);
        CHECK(test["levels"][1]["parts"][0]["ready"].is_null());
    }

    TEST_CASE("what would not do is told with its reason, and in the exit code") {
        const auto tested = [](MemberId from) {
            return fence_test(cluster(), from, n3, [](const FenceDevice& device) {
                return seen(device.name == "pdu" ? wire::AgentOutcome::ready
                                                 : wire::AgentOutcome::failed);
            });
        };
        CHECK(fence_test_text(tested(n1))
                  .find("  bmc-n3: WOULD NOT DO after 412ms: the agent says that the login failed\n"
                        "    ok    agent            3ms  \n"
                        "    BAD   status         409ms  login failed\n") != std::string::npos);
        CHECK(fence_test_exit(tested(n1)) == wire::Exit::failed);
        CHECK_MESSAGE(fence_test_exit(tested(n2)) == wire::Exit::degraded,
                      "n2 may ask the pdu too");
    }

    TEST_CASE("a node without levels is not switched off by anything") {
        const Json test =
            fence_test(cluster(), n1, n2, [](const FenceDevice&) { return wire::AgentReport{}; });
        CHECK(fence_test_text(test) == "n2 has no levels: nothing switches it off\n");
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

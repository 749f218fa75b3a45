// The state and the line of `inquest check`.
#include "heartbeat/cli/text/check_text.hpp"

#include "tests/unit/cli/drawn.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::cli::check_text_test {
namespace {

std::string line_with(const char* patch) {
    Json status = Json::parse(R"({"node":"n1","quorate":true,"armed":true,"ledger":true,
        "coordinator":"n2","lease_remaining_ms":29500,"votes_together":2,"voters":2,
        "peers":[{"name":"n2","verdict":"alive"},{"name":"n3","standing":"invited"}],
        "vms":[{"name":"web","state":"running"},{"name":"old","state":"stopped"}]})");
    status.merge_patch(Json::parse(patch));
    return check_line(check_result(drawn::status(status), drawn::assessed(status)));
}

TEST_CASE("check: the line of a healthy cluster") {
    CHECK(line_with("{}") ==
          "INQUEST OK - 2/2 nodes up, 1/2 VMs running, armed | nodes_up=2;;;0;2 votes=2;;;0;2 "
          "vms_running=1;;;0;2 vms_down=0;;;0;2 network_faults=0;;;0 unfenceable=0;;;0;0 "
          "lease=29.5s;;;0\n");
}

TEST_CASE("check: the worst problem decides, and comes first") {
    struct Row {
        const char* patch;
        std::string start;
    };
    const Row rows[] = {
        {R"({"node":null})", "UNKNOWN - invalid reply"},
        {R"({"quorate":false})", "CRITICAL - n1 has no quorum"},
        {R"({"lease_remaining_ms":0})", "CRITICAL - n1 has no lease"},
        {R"({"watchdog":{"open":true,"fed":false}})", "CRITICAL - n1 does not feed"},
        {R"({"armed":false})", "WARNING - guarded VMs would not fail over"},
        {R"({"armed":false,"vms":[]})", "OK - 2/2 nodes up, not armed"},
        {R"({"peers":[{"name":"n2","verdict":"left"}]})", "OK - 1/2 nodes up"},
        {R"({"peers":[{"name":"n2","verdict":"fenced"}]})", "WARNING - n2 is fenced"},
        {R"({"peers":[{"name":"n2","verdict":"degraded"}]})", "WARNING - n2 is degraded"},
        {R"({"armed":false,"peers":[{"name":"n2","verdict":"held"}]})", "CRITICAL - n2 is held"},
        {R"({"fenceable":[{"node":"n2","state":"unfenceable"}]})", "WARNING - n2 cannot be"},
        {R"({"vms":[{"name":"web","state":"vetoed"}]})", "WARNING - web is down"},
        {R"({"vms":[{"name":"a|b\nc","down_ms":1}]})", "CRITICAL - a/b?c is down"},
        {R"({"matrix":{"path_faults":[{"path":"a"},{"path":"b"},{"path":"c"},{"path":"d"}]}})",
         "WARNING - the path a is down, the path b is down, the path c is down, 1 more, 2/2"},
    };
    for (const Row& row : rows)
        CHECK(line_with(row.patch).substr(0, 8 + row.start.size()) == "INQUEST " + row.start);
}

TEST_CASE("check: it names a VM without a failover, and counts what is muted") {
    const api::Status status{.time = "2027-01-01T10:00:00Z",
                             .node = "n1",
                             .quorate = true,
                             .armed = true,
                             .fenceable = {{"n1", FenceReadiness::unplanned}}};
    const api::Vms vms = drawn::vms(Json::parse(R"({"rooms":[{"node":"n1","stranded":["101"]}],
        "forecast":[{"node":"n1","faults":[{"fault":"hang","why_unfenced":"it has no BMC"}]}],
        "vms":[{"name":"101","guest_name":"web","owner":"n1"}]})"));
    const api::Findings findings{
        .mutes = {{"node-unfenceable", "", "alice", "2027-01-02T10:00:00Z"}}};
    const CheckResult result = check_result(status, health::assess({status, vms, {}, findings}));
    CHECK(result.state == CheckState::warning);
    CHECK(result.summary == "no other node can take 101 (web), 1 muted, 1/1 nodes up, armed");
    CHECK(check_json(result)["performance"]["unfenceable"] == 1);
}

}  // namespace
}  // namespace inquest::cli::check_text_test

// Which faults the drill may ask for.
#include "heartbeat/cli/drill/planning.hpp"

#include "tests/unit/cli/drill/recorded.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace inquest::cli::drill::planning_test {
namespace {

/// Three healthy nodes with these paths.
using enum PathKind;

Sample wired(const std::vector<PathWiring>& all) {
    Sample sample{.self = "n1", .peers = {"n2", "n3"}, .paths = all};
    const NameSet nodes{"n1", "n2", "n3"};
    for (const PathWiring& path : all) {
        sample.ports.insert(path.ports.begin(), path.ports.end());
        for (const std::string& to : nodes) {
            for (const std::string& from : nodes) {
                if (to != from) sample.flows[{path.name, to, from}] = FlowState::up;
            }
        }
    }
    return sample;
}

TEST_CASE("a bond with leg paths has two cables and two switches") {
    const Sample healthy = recorded_sample("healthy");
    CHECK(name_list(healthy.ports) == "eth0 and eth1");
    CHECK(name_list(switch_names(healthy)) == "sw-a and sw-b");
    const PlannedFault cable = plan_cable(healthy, "eth0");
    CHECK(cable.subject == "the cable between n1 and sw-a");
    CHECK(cable.objection == "");
    CHECK(flow_list(cable.must_fail) == "leg-a at n1");
    CHECK(plan_switch(healthy, "sw-b").objection == "");
    CHECK(flow_list(plan_switch(healthy, "sw-b").may_fail) == "leg-b among n1, n2 and n3");
}

TEST_CASE("no fault is added to another") {
    CHECK(plan_switch(recorded_sample("n2-eth1-out"), "sw-a").objection ==
          "heartbeats are missing on leg-b at n2");
    CHECK(plan_cable(recorded_sample("n3-off"), "eth0").objection == "n3 is out of contact");
    CHECK(read_sample({}, {}).flaw() == "this node has no quorum");
}

TEST_CASE("the drill takes no word of a later release for a harmless one") {
    RecordedReplies replies("n1-eth0-out");
    replies.status["peers"][0]["verdict"] = "a-later-verdict";
    replies.status["vms"] = Json::parse(R"([{"name":"a","state":"later"},{"name":"b"}])");
    CHECK(replies.sample().flaw() == "n2 is out of contact");
    CHECK(replies.sample().vms == NameSet{"a", "b"});
}

TEST_CASE("every two nodes keep an IP path") {
    struct Example {
        const char* why;
        PathWiring second;
        bool may_pull;
        bool may_turn_off;
    };
    const NameSet both{"eth0", "eth1"};
    const Example rows[] = {
        {"its own cable and switch", {"b", udp, "sw-b", {"eth1"}}, true, true},
        {"RDMA has IP too", {"b", rdma, "sw-b", {"ib0"}}, true, true},
        {"a VLAN on the same cable", {"b", udp, "sw-b", {"eth0"}}, false, false},
        {"the same switch", {"b", udp, "sw-a", {"eth1"}}, true, false},
        {"a disk carries no leases", {"b", disk, "san"}, false, false},
        {"a leg carries no ledger", {"b", l2, "sw-b", {"eth1"}}, false, false},
        {"unknown cables", {"b", udp, "ovs", {}, {}, false, false, true}, false, false},
        {"a mesh needs both cables", {"b", udp, "mesh", both}, false, false},
        {"an untried standby leg", {"b", udp, "bond", both, {"eth0"}, true, true}, false, false},
        {"the other leg is active", {"b", udp, "bond", both, {"eth1"}, true, true}, true, false},
        {"both legs are active", {"b", udp, "bond", both, both, true, true}, true, false},
        {"miimon 0", {"b", udp, "bond", both, both, true, false}, false, false},
    };
    for (const Example& row : rows) {
        CAPTURE(row.why);
        const Sample sample = wired({{"a", udp, "sw-a", {"eth0"}}, row.second});
        CHECK(plan_cable(sample, "eth0").objection.empty() == row.may_pull);
        CHECK(plan_switch(sample, "sw-a").objection.empty() == row.may_turn_off);
    }
}

TEST_CASE("a member with one path keeps it") {
    Sample sample = wired({{"a", udp, "sw-a", {"eth0"}}, {"b", udp, "sw-b", {"eth1"}}});
    std::erase_if(sample.flows,
                  [](const auto& one) { return one.first.path == "b" && one.first.touches("n3"); });
    CHECK(plan_switch(sample, "sw-a").objection.starts_with("n1 and n3 have no IP path"));
    CHECK(plan_switch(sample, "sw-b").objection == "");
}

TEST_CASE("a mesh has cables, and no switch") {
    const Sample sample =
        wired({{"a", udp, "sw-a", {"eth0"}}, {"ceph", udp, "mesh", {"eth1", "eth2"}}});
    const PlannedFault cable = plan_cable(sample, "eth2");
    CHECK(cable.subject == "the cable in eth2 of n1");
    CHECK(cable.objection == "");
    CHECK(cable.must_fail.empty());
    CHECK(plan_switch(sample, "mesh").objection != "");
}

TEST_CASE("a bond without leg paths may span several switches") {
    const NameSet both{"eth0", "eth1"};
    const Sample sample =
        wired({{"a", udp, "bond-a", both, both, true, true}, {"b", udp, "sw-b", {"eth2"}}});
    CHECK(plan_switch(sample, "bond-a").objection.starts_with("the bond of a has no leg paths"));
    CHECK(plan_cable(sample, "eth0").objection == "");
}

TEST_CASE("a routed path that uses one port may find another") {
    Sample sample = wired({{"a", udp, "sw-a", {"eth0"}}, {"ceph", udp, "mesh", {"eth1"}}});
    sample.paths.back().is_routed = true;
    CHECK(plan_cable(sample, "eth1").subject == "the cable in eth1 of n1");
    CHECK(plan_cable(sample, "eth1").must_fail.empty());
    CHECK(plan_switch(sample, "mesh").objection != "");
}

TEST_CASE("a route over an unlisted interface is not relied on") {
    RecordedReplies replies("healthy");
    replies.wiring.at("paths").at(0).at("peers").at(0).at("way").at("by") = "eth9";
    CHECK(plan_cable(replies.sample(), "eth0").objection != "");
}

TEST_CASE("no reset is offered that the watchdog test would refuse") {
    const wire::ErrorMessage obstacle{"not tested", "a VM runs here", "stop it"};
    CHECK(objection_to_reset(recorded_sample("healthy"), obstacle) == "a VM runs here; stop it");
}

TEST_CASE("VMs and the quorum are not put at risk") {
    Sample sample = recorded_sample("healthy");
    CHECK(name_list(sample.voters) == "n1, n2 and n3");
    CHECK(objection_to_power_off(sample, "n2") == "");
    CHECK(objection_to_reset(sample) == "");
    CHECK(objection_to_power_off(recorded_sample("n3-off"), "n2") != "");
    CHECK(objection_to_reset(recorded_sample("n3-off")) != "");
    sample.vms = {"web"};
    CHECK(objection_to_power_off(sample, "n2") != "");
    CHECK(objection_to_faults(sample) == "");
    sample.armed = true;
    CHECK(objection_to_faults(sample) != "");
    CHECK(objection_to_reset(sample) != "");
}

}  // namespace
}  // namespace inquest::cli::drill::planning_test

// Tests which member probes a fence device, and how often.
#include "heartbeat/fencing/probes.hpp"

#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

namespace inquest::fencing::probes_test {
namespace {

using namespace inquest::test;

/// All members but member 1 probe its BMC. It begins after their first probes.
struct Askers {
    explicit Askers(int nodes) {
        ClusterState state;
        state.devices.push_back({.name = "bmc", .agent = "fence_ipmilan"});
        for (int node = 1; node <= nodes; ++node) {
            AgreedMember member;
            member.id = id(node);
            if (node == 1) member.fence = plan({"bmc"});
            state.members.push_back(member);
        }
        for (int node = 2; node <= nodes; ++node)
            all.try_emplace(node, id(node), node).first->second.update_from(state, now);
        run(6s);
        REQUIRE(counts.size() == all.size());
    }

    void report_success(int by) {
        for (auto& [node, probes] : all) probes.take_peer_success(id(by), "bmc", id(1), now);
        last_success = now;
    }

    /// Returns the number of probes.
    int run(Duration length) {
        counts.clear();
        int total = 0;
        for (const Instant end = now + length; now < end; now += 1s) {
            longest_gap = std::max(longest_gap, now - last_success);
            for (auto& [node, probes] : all) {
                if (probes.due(now).empty()) continue;
                probes.take("bmc", id(1), !failing.contains(node), {}, now);
                if (!failing.contains(node)) report_success(node);
                ++counts[node];
                ++total;
            }
        }
        return total;
    }

    std::map<int, Probes> all;
    std::set<int> failing;
    std::map<int, int> counts;
    Instant now = Instant{} + 1h;
    Instant last_success = now;
    Duration longest_gap{};
};

}  // namespace

TEST_CASE("probes: a device gets two a minute at any size, and every member has its turn") {
    for (const int nodes : {3, 4, 16, 64}) {
        CAPTURE(nodes);
        Askers askers(nodes);
        CHECK(askers.run(1h) == doctest::Approx(120).epsilon(0.06));
        CHECK(askers.counts.size() == askers.all.size());
    }
}

TEST_CASE("probes: one that a power-off preempts is no failure, and is repeated") {
    Askers askers(2);
    Probes& probes = askers.all.at(2);
    const Instant now = askers.now + 2min;
    REQUIRE(probes.due(now).size() == 1);
    wire::DeviceReply reply;
    reply.power = wire::PowerReply::preempted;
    CHECK_FALSE(probes.take("bmc", id(1), false, reply, now).has_value());
    CHECK(probes.due(now).empty());
    CHECK(probes.due(now + 30s).size() == 1);
}

TEST_CASE("probes: the next member stands in for one that is down") {
    Askers askers(5);
    askers.all.erase(3);
    askers.run(10min);
    CHECK(askers.longest_gap == 60s);
    CHECK(askers.counts.size() == 3);
}

TEST_CASE("probes: the last member that is up keeps the result from expiring") {
    Askers askers(64);
    std::erase_if(askers.all, [](const auto& one) { return one.first != 40; });
    askers.run(1h);
    CHECK(askers.longest_gap < probe_lifetime);
}

TEST_CASE("probes: every member tries a broken device before the last success expires") {
    Askers askers(64);
    for (const auto& [node, probes] : askers.all) askers.failing.insert(node);
    askers.run(probe_lifetime - 30s);
    CHECK(askers.counts.size() == 63);
}

TEST_CASE("probes: a member that fails retries every minute, and sooner on request") {
    Askers askers(16);
    askers.failing = {5};
    askers.run(10min);
    askers.run(75s);
    CHECK(askers.counts[5] >= 1);
    askers.failing.clear();
    for (auto& [node, probes] : askers.all) probes.retry_failed(askers.now);
    CHECK(askers.run(4s) <= 2);
    CHECK(askers.all.at(5).all().front().ready == true);
}

TEST_CASE("probes: an older peer that probes every minute keeps no member from its turn") {
    Askers askers(8);
    askers.all.erase(2);
    for (int minute = 0; minute < 30; ++minute) {
        askers.report_success(2);
        askers.run(1min);
    }
    for (const auto& [node, probes] : askers.all)
        CHECK(askers.now - probes.all().front().seen <= 7min);
}

}  // namespace inquest::fencing::probes_test

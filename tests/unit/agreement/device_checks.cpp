// Which answers of a power device contradict it.
#include "heartbeat/agreement/device_checks.hpp"

#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/unit/agreement/lone_replica.hpp"

#include <doctest/doctest.h>

namespace inquest::test::device_checks_test {
namespace {

/// A round takes 5 s: `a` or `b` says off, `A` or `B` says on, and at `-` the node is not heard.
bool contradicts(std::initializer_list<std::string_view> rounds) {
    agreement::Replica replica = lone_replica(ProofCluster(plan({"pdu-a+pdu-b"})).told.state);
    const Reachability all = replica.reachability;
    agreement::DeviceChecks checks;
    agreement::Actions actions;
    LoneStep step(replica, actions);
    for (const std::string_view answers : rounds) {
        replica.now += 5s;
        replica.reachability = answers.starts_with('-') ? Reachability{} : all;
        for (const char one : answers.substr(answers.starts_with('-') ? 1 : 0))
            checks.take(replica, {one == 'a' || one == 'A' ? "pdu-a" : "pdu-b", id(3),
                                  one >= 'a' ? agreement::Power::off : agreement::Power::on});
        checks.poll(step);
    }
    return std::ranges::any_of(actions, [](const agreement::Action& action) {
        return std::holds_alternative<agreement::SendMessage>(action);
    });
}

}  // namespace

TEST_CASE("device checks: only a whole level that goes on saying off") {
    CHECK(contradicts({"ab", "ab", "ab"}));
    CHECK_FALSE(contradicts({"aB", "aB", "aB", "aB"}));          // one dead feed
    CHECK_FALSE(contradicts({"a", "a", "a", "b", "b", "b"}));    // one after the other
    CHECK_FALSE(contradicts({"ab", "-ab", "-ab", "ab", "AB"}));  // it goes down, and comes up
    CHECK_FALSE(contradicts({"ab", "", "", "ab", "-ab"}));       // it comes up, and goes down
    CHECK_FALSE(contradicts({"ababab", "", ""}));
}

TEST_CASE("device checks: a snapshot keeps all that level 4 knows") {
    ProofCluster cluster(plan({"bmc-n3"}));
    cluster.identify(3, 3);
    cluster.fail_over(0);
    cluster.accept(cluster.contradicted(Contradiction::Evidence::other_identity, 7));
    cluster.accept(DevicesConfirmed{id(3), "alice"});
    ClusterState& state = cluster.told.state;
    state.removed_machines.push_back({id(9), "n9", 1, HardwareId(2), 3, 4s, {bmc(5)}, {bmc(6)}});
    CHECK((wire::decode_state(wire::encode(state)) == state));
}

}  // namespace inquest::test::device_checks_test

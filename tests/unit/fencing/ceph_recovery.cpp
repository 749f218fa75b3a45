// When a node calls Ceph's election, and when it marks OSDs dead.
#include "heartbeat/fencing/ceph_recovery.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <string>
#include <vector>

namespace inquest::test::ceph_recovery_test {
namespace {

using Action = fencing::DeviceCommand::Action;
using Outcome = fencing::CommandResult::Outcome;

/// A member that has heard all three. Member 3 has the levels of plan().
struct Survivor {
    VmsTold vms = owned_by_n3();
    fencing::CephRecovery recovery;
    fencing::StepWriter out{1};
    Reachability reachability;
    Instant now = Instant{} + 1h;
    bool is_confirmed = true;
    std::map<std::string, fencing::DeviceCommand> last;  ///< by device

    explicit Survivor(int self = 1, std::vector<MemberId> run_by = {}) : recovery(id(self)) {
        FenceDevice ceph{.name = "ceph", .agent = "fence_ceph", .proves = FenceProof::storage};
        ceph.plugs = {{id(3), "192.0.2.3"}};
        ceph.secrets = "ceph";
        ceph.run_by = std::move(run_by);
        told().accept(FenceDeviceSet{ceph});
        told().accept(FencePlanSet{id(3), plan({"bmc-n3+ceph", "pdu-a+pdu-b", "ceph", "self"})});
        hear();
    }
    Told& told() { return vms.told; }

    std::string step() {
        recovery.step({.state = told().state,
                       .now = now,
                       .has_recent_read_barrier = is_confirmed,
                       .has_coordinator = true,
                       .reachability = reachability},
                      out);
        const fencing::Steps steps = out.take();
        std::vector<std::string> words(steps.cancel.size(), "cancel");
        for (const fencing::DeviceCommand& command : steps.run) {
            last[command.device.name] = command;
            words.push_back(command.action == Action::elect       ? "elect"
                            : command.action == Action::mark_dead ? "mark-dead"
                            : command.action == Action::status    ? command.device.name
                                                                  : "other");
        }
        return fmt::format("{}", fmt::join(words, " "));
    }
    void hear() {
        reachability = {};
        for (const int member : {1, 2, 3}) reachability.heard.push_back(id(member));
        step();
    }
    std::string miss(bool is_lost = true) {
        reachability = {};
        for (const int member : {1, 2}) reachability.heard.push_back(id(member));
        reachability.missed.push_back(id(3));
        if (is_lost) reachability.lost.push_back(id(3));
        return step();
    }
    void attempt(int level, std::vector<MemberId> by) {
        miss();
        condemn(told());
        told().accept(begin(told(), level, std::move(by)));
    }
    std::string record(int task, int by, FenceStatus result = FenceStatus::done) {
        told().accept(answer(told(), task, id(by), result));
        return step();
    }
    std::string status(const std::string& device, Outcome outcome) {
        recovery.take({last.at(device).id, outcome, ""}, now);
        return step();
    }
    /// Member 1 has switched member 3 off, and the cut of the same level is still open.
    std::string switch_off() {
        attempt(0, {id(1), id(2)});
        return record(0, 1);
    }
};

}  // namespace

TEST_CASE("ceph recovery: a lost node causes one election, and a suspect one none") {
    Survivor node;
    CHECK(node.miss(false).empty());
    CHECK(node.miss() == "elect");
    node.now += 1h;
    CHECK(node.step().empty());
}

TEST_CASE("ceph recovery: a flapping node causes one election a minute, and a new boot its own") {
    Survivor node;
    REQUIRE(node.miss() == "elect");
    node.hear();
    CHECK(node.miss().empty());
    node.now += fencing::election_pause;
    node.hear();
    CHECK(node.miss() == "elect");
    node.told().accept(IncarnationBegun{id(3), Incarnation(5), 50U});
    node.hear();
    CHECK(node.miss() == "elect");
}

TEST_CASE("ceph recovery: a node that flaps and then dies gets its election when condemned") {
    Survivor node;
    REQUIRE(node.miss() == "elect");
    node.hear();
    REQUIRE(node.miss().empty());
    condemn(node.told());
    CHECK(node.step() == "elect");
    CHECK(node.step().empty());
}

TEST_CASE("ceph recovery: a member without the device's key frees its own OSDs too") {
    Survivor node(1, {id(2)});
    REQUIRE(node.miss() == "elect");
    CHECK(node.last.at("ceph").device.secrets.empty());
}

TEST_CASE("ceph recovery: who calls no election") {
    Survivor node;
    SUBCASE("a disarmed cluster") { node.told().accept(ArmedSet{Armed::no}); }
    SUBCASE("a daemon that has never heard the node") {
        node.recovery = fencing::CephRecovery(id(1));
    }
    SUBCASE("a plan without Ceph") { node.told().accept(FencePlanSet{id(3), plan({"bmc-n3"})}); }
    CHECK(node.miss().empty());
}

TEST_CASE("ceph recovery: OSDs are marked dead once, before the receipt, after a new status") {
    Survivor node;
    REQUIRE(node.switch_off() == "bmc-n3");
    REQUIRE(condemnation(node.told()).receipt == Receipt::none);
    CHECK(node.step().empty());
    CHECK(node.status("bmc-n3", Outcome::is_off) == "mark-dead");
    CHECK(node.last.at("ceph").condemned_at == condemnation(node.told()).wall_seconds);
    CHECK(node.status("ceph", Outcome::failed).empty());
    CHECK(node.record(1, 2).empty());
}

TEST_CASE("ceph recovery: a cut marks no OSD dead") {
    Survivor node;
    SUBCASE("alone") {
        node.attempt(2, {id(1)});
        CHECK(node.record(0, 1).empty());
    }
    SUBCASE("beside a BMC that has failed") {
        node.attempt(0, {id(1), id(1)});
        CHECK(node.record(1, 1).empty());
        CHECK(node.record(0, 1, FenceStatus::failed).empty());
    }
}

TEST_CASE("ceph recovery: no receipt marks an OSD dead without a power device") {
    for (const Receipt receipt : {Receipt::self_fence_elapsed, Receipt::power_off}) {
        Survivor node;
        node.miss();
        condemn(node.told());
        node.told().state.member(id(3))->condemnation->receipt = receipt;
        CHECK(node.step().empty());
    }
}

TEST_CASE("ceph recovery: both feeds must be off") {
    Survivor node;
    node.attempt(1, {id(1), id(1)});
    CHECK(node.record(0, 1).empty());
    REQUIRE(node.record(1, 1) == "pdu-a pdu-b");
    CHECK(node.status("pdu-a", Outcome::is_off).empty());
    SUBCASE("they are") { CHECK(node.status("pdu-b", Outcome::is_off) == "mark-dead"); }
    SUBCASE("one is on again") { CHECK(node.status("pdu-b", Outcome::is_on).empty()); }
    SUBCASE("one is silent") { CHECK(node.status("pdu-b", Outcome::failed).empty()); }
    SUBCASE("the first answer is old by then") {
        node.now += fencing::off_status_lifetime + 1s;
        CHECK(node.status("pdu-b", Outcome::is_off).empty());
    }
}

TEST_CASE("ceph recovery: the mark waits for a confirmed state, while the status is fresh") {
    Survivor node;
    node.is_confirmed = false;
    REQUIRE(node.switch_off() == "bmc-n3");
    CHECK(node.status("bmc-n3", Outcome::is_off).empty());
    node.is_confirmed = true;
    SUBCASE("in time") { CHECK(node.step() == "mark-dead"); }
    SUBCASE("too late") {
        node.now += fencing::off_status_lifetime + 1s;
        CHECK(node.step().empty());
    }
    SUBCASE("the node is heard") {
        node.reachability.heard.push_back(id(3));
        CHECK(node.step().empty());
    }
}

TEST_CASE("ceph recovery: a new boot cancels the mark") {
    Survivor node;
    node.switch_off();
    REQUIRE(node.status("bmc-n3", Outcome::is_off) == "mark-dead");
    node.told().accept(IncarnationBegun{id(3), Incarnation(5), 50U});
    CHECK(node.step() == "cancel");
}

TEST_CASE("ceph recovery: one member marks, and it may run the Ceph device") {
    CHECK(Survivor(2).switch_off().empty());
    CHECK(Survivor(1, {id(2)}).switch_off().empty());
    CHECK(Survivor(2, {id(2)}).switch_off() == "bmc-n3");
}

}  // namespace inquest::test::ceph_recovery_test

// When the devices that have cut a node off from its storage are to let it in again, and what waits
// for them meanwhile.
#include "heartbeat/daemon/actors/storage_cuts.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <functional>
#include <string>

namespace inquest::daemon::storage_cuts_test {
namespace {

using namespace inquest::test;

const Instant start = Instant{} + 1h;

/// Member 3 is cut off by a switch of its storage network, and switched off by a BMC; it looks
/// after its own cuts. `boot` is the one that asks.
struct Node {
    test::VmsTold told;
    StorageCuts cuts;
    Instant now = start;
    bool in_touch = true;
    RunningVms guests = RunningVms::none;

    explicit Node(std::uint32_t boot = 4, const std::string& lifted_before = "")
        : cuts(id(3), Incarnation(boot), lifted_before) {
        told.told.accept(FencePlanSet{id(3), plan({"san+bmc-n3", "san", "self"})});
    }
    /// "-san +san": it is given up, and then asked.
    std::string look() {
        const StorageCuts::Turn turn = cuts.consider({told.told.state, in_touch, guests, now});
        std::vector<std::string> words;
        for (const std::string& device : turn.give_up) words.push_back("-" + device);
        for (const FenceDevice& device : turn.ask) words.push_back("+" + device.name);
        return fmt::format("{}", fmt::join(words, " "));
    }
    void answer(bool done) {
        cuts.answered("san", done, done ? "status says on" : "on: exit code 1: no route", now);
    }
    void let_in() {
        REQUIRE(look() == "+san");
        answer(true);
        REQUIRE(look().empty());
        REQUIRE(cuts.all_lifted());
    }
};

/// One storage device has cut member 3 off; the other part of the level has failed.
void half_cut(Told& told) {
    condemn(told);
    told.accept(begin(told, 0, {id(1), id(2)}));
    told.accept(answer(told, 0, id(1)));
    told.accept(answer(told, 1, id(2), FenceStatus::failed));
}

void acquit(Told& told) { told.accept(Acquitted{id(3), condemnation(told).index}); }

}  // namespace

TEST_CASE("storage cuts: who may have them lifted") {
    struct Row {
        const char* why;
        std::function<void(Node&)> is;
        std::string asked;
        bool holds_starts;
    };
    const Row rows[] = {
        {"a boot that is agreed on", [](Node&) {}, "+san", true},
        {"one that nobody grants a lease", [](Node& node) { node.in_touch = false; }, "", true},
        {"a condemned one", [](Node& node) { condemn(node.told.told); }, "", true},
        {"one that a newer one has followed",
         [](Node& node) {
             node.told.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
         },
         "", true},
        {"a node that is no member any more",
         [](Node& node) { node.told.told.state.members.pop_back(); }, "", false},
        {"a node that is switched off, and not cut off",
         [](Node& node) {
             node.told.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
         },
         "", false},
        {"guests run here: a late answer would lift the next cut",
         [](Node& node) { node.guests = RunningVms::some; }, "", false},
        {"nobody knows yet what runs here", [](Node& node) { node.guests = RunningVms::unknown; },
         "", false},
        {"a VM of this boot is to start: its guard may have been told to",
         [](Node& node) {
             node.told.accept(guarded(1));
             node.told.accept(given(1, 3));
         },
         "", false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Node node;
        row.is(node);
        CHECK(node.look() == row.asked);
        CHECK(node.cuts.holds_starts() == row.holds_starts);
    }
}

TEST_CASE("storage cuts: a device that is new beside guests is only asked for its status") {
    using Status = StorageCuts::Status;
    Node node;
    node.guests = RunningVms::some;
    const auto queries = [&] {
        return node.cuts.consider({node.told.told.state, true, node.guests, node.now}).query;
    };
    const std::vector<FenceDevice> asked = queries();
    REQUIRE(asked.size() == 1);
    CHECK(queries().empty());
    SUBCASE("on: it has cut nothing") {
        node.cuts.queried(asked[0], Status::on, node.now);
        CHECK(node.cuts.all_lifted());
    }
    SUBCASE("anything else: it is asked again") {
        node.cuts.queried(asked[0], Status::other, node.now);
        CHECK_FALSE(node.cuts.all_lifted());
        node.now += 5s;
        CHECK(queries().size() == 1);
    }
    SUBCASE("an attempt has begun meanwhile") {
        node.cuts.attempted(99);
        node.cuts.queried(asked[0], Status::on, node.now);
        CHECK_FALSE(node.cuts.all_lifted());
    }
}

TEST_CASE("storage cuts: a boot that is not agreed on yet waits") {
    Node node(5);
    CHECK(node.look().empty());
    CHECK(node.cuts.holds_starts());
    node.told.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
    CHECK(node.look() == "+san");
    CHECK(node.cuts.trouble() == "its storage may still be cut off: san has not unfenced it yet");
    SUBCASE("a VM that is given to it at once waits too") {
        node.told.enforce(3, 5);
        node.told.accept(guarded(1));
        node.told.accept(given(1, 3, 1, 5));
        CHECK(node.look().empty());
        CHECK(node.cuts.holds_starts());
    }
    node.answer(true);
    CHECK(node.look().empty());
    CHECK_FALSE(node.cuts.holds_starts());
    CHECK(node.cuts.trouble().empty());
}

TEST_CASE("storage cuts: a device that fails is asked again after a while") {
    Node node;
    for (int i = 0; i < 3; ++i) {
        CHECK(node.look() == "+san");
        CHECK(node.look().empty());
        node.answer(false);
        node.now += 4s;
        CHECK(node.look().empty());
        CHECK(node.cuts.trouble() ==
              "its storage is still cut off: san: on: exit code 1: no route");
        CHECK(node.cuts.holds_starts());
        node.now += 1s;
    }
    node.let_in();
}

TEST_CASE("storage cuts: whoever is condemned meanwhile does not wait for the answer") {
    Node node;
    REQUIRE(node.look() == "+san");
    condemn(node.told.told);
    CHECK(node.look() == "-san");
    node.answer(true);
    CHECK_FALSE(node.cuts.all_lifted());
    acquit(node.told.told);
    CHECK(node.look() == "+san");
}

TEST_CASE("storage cuts: what an attempt has cut is lifted when no guest runs") {
    Node node;
    node.let_in();
    node.guests = RunningVms::some;
    half_cut(node.told.told);
    CHECK(node.look().empty());
    acquit(node.told.told);
    CHECK(node.look().empty());
    CHECK(node.cuts.trouble() ==
          "its storage may be cut off: san unfences it when no guarded VM runs here");
    CHECK_FALSE(node.cuts.holds_starts());

    Node next(4, node.cuts.lifted());
    next.guests = RunningVms::some;
    CHECK_MESSAGE(next.look().empty(), "the next run in this boot knows it too");
    next.guests = RunningVms::none;
    CHECK(next.look() == "+san");
    CHECK(next.cuts.holds_starts());
}

TEST_CASE("storage cuts: an attempt that is over before anybody looks counts all the same") {
    Node node;
    node.let_in();
    node.cuts.attempted(41);
    node.now += 5s;
    CHECK(node.look() == "+san");
    node.answer(true);
    CHECK(node.look().empty());
    CHECK(node.cuts.all_lifted());

    Node next(4, node.cuts.lifted());
    next.cuts.attempted(41);
    CHECK_MESSAGE(next.look().empty(), "the next run hears of it again, from its log");
    next.cuts.attempted(57);
    CHECK(next.look() == "+san");
}

TEST_CASE("storage cuts: each boot has them lifted once") {
    Node node;
    node.let_in();
    const std::string lifted = node.cuts.lifted();
    struct Row {
        const char* why;
        std::uint32_t boot;
        std::string kept;
        std::function<void(Told&)> happens;
        std::string asked;
    };
    const auto with_timeout = [](Told& told) {
        FenceDevice san = *told.state.device("san");
        san.timeout = 17s;
        told.accept(FenceDeviceSet{san});
    };
    const auto with_disk = [](Told& told) {
        FenceDevice san = *told.state.device("san");
        san.options.push_back({"zone", "2"});
        told.accept(FenceDeviceSet{san});
    };
    const Row rows[] = {
        {"another run of the daemon", 4, lifted, [](Told&) {}, ""},
        {"that has lost what was kept", 4, "", [](Told&) {}, "+san"},
        {"that finds something else there", 4, "in\n\nincarnation 4", [](Told&) {}, "+san"},
        {"a device that may take longer", 4, lifted, with_timeout, ""},
        {"a device that cuts off more", 4, lifted, with_disk, "+san"},
        {"another boot", 5, lifted,
         [](Told& told) {
             told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
         },
         "+san"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Node next(row.boot, row.kept);
        row.happens(next.told.told);
        CHECK(next.look() == row.asked);
    }
}

TEST_CASE("storage cuts: a plan that changes while a device is asked") {
    Node node;
    REQUIRE(node.look() == "+san");
    node.told.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    CHECK(node.look() == "-san");
    CHECK(node.cuts.all_lifted());
    CHECK_FALSE(node.cuts.holds_starts());
}

}  // namespace inquest::daemon::storage_cuts_test

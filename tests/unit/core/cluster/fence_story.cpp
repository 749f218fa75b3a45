// What people are told of a fence under way.
#include "heartbeat/core/cluster/fence_story.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>

namespace inquest::test::fence_story_test {

TEST_CASE("fence story: one sentence for each stage") {
    struct Row {
        const char* why;
        std::vector<const char*> levels;
        std::function<void(Told&)> happened;
        std::string expect;
    };
    const Row rows[] = {
        {"nothing is known to switch it off", {}, [](Told&) {}, "it has no fence device"},
        {"nothing but waiting", {"self"}, [](Told&) {}, "none of its fencing levels has a device"},
        {"condemned a moment ago", {"bmc-n3"}, [](Told&) {}, "fencing is about to start"},
        {"it owns nothing",
         {"bmc-n3"},
         [](Told& describe_task) { describe_task.accept(released(1, 3)); },
         "no fence device is run, because it owns no guarded VM (`inquest fence off n3` runs one)"},
        {"the cluster observes",
         {"bmc-n3"},
         [](Told& describe_task) { describe_task.accept(ArmedSet{Armed::no}); },
         "no fence device is run, because the cluster is not armed"},
        {"asked",
         {"bmc-n3"},
         [](Told& describe_task) { describe_task.accept(begin(describe_task, 0, {id(1)})); },
         "bmc-n3 is being run by n1"},
        {"one of two is done",
         {"pdu-a+pdu-b"},
         [](Told& describe_task) {
             describe_task.accept(begin(describe_task, 0, {id(1), id(2)}));
             describe_task.accept(answer(describe_task, 0, id(1)));
         },
         "pdu-a has switched it off (run by n1); pdu-b is being run by n2"},
        {"failed",
         {"bmc-n3"},
         [](Told& describe_task) {
             describe_task.accept(begin(describe_task, 0, {id(1)}));
             describe_task.accept(answer(describe_task, 0, id(1), FenceStatus::failed));
         },
         "bmc-n3 failed (run by n1): the device does not answer"},
        {"proven",
         {"bmc-n3"},
         [](Told& describe_task) {
             describe_task.accept(begin(describe_task, 0, {id(1)}));
             describe_task.accept(answer(describe_task, 0, id(1)));
             check_silence(describe_task);
         },
         ""},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told describe_task = owned_by_n3().told;
        FenceTopology made;
        for (const char* level : row.levels) made.levels.push_back(*parse_level(level));
        if (!row.levels.empty()) describe_task.accept(FencePlanSet{id(3), made});
        condemn(describe_task);
        row.happened(describe_task);
        const AgreedMember& member = *std::as_const(describe_task.state).member(id(3));
        CHECK(fence_headline(describe_task.state, member) == row.expect);
        CHECK_MESSAGE(explain_fence(describe_task.state, member).has_value(),
                      "also of what is done");
    }
}

TEST_CASE("fence story: who has done it, and for whom") {
    Told describe_task = fenced_cluster();
    describe_task.accept(FencePlanSet{id(3), plan({"pdu-a+pdu-b+self"})});
    describe_task.accept(ArmedSet{Armed::no});
    describe_task.accept(wish());
    const auto member = [&]() -> const AgreedMember& {
        return *std::as_const(describe_task.state).member(id(3));
    };
    CHECK(fence_headline(describe_task.state, member()) == "fencing is about to start");
    CHECK(explain_fence(describe_task.state, member())->because.front().claim ==
          "alice requested fencing");
    describe_task.accept(begin(describe_task, 0, {id(1), id(2)}));
    describe_task.accept(answer(describe_task, 0, id(1)));
    CHECK(switched_by(describe_task.state, member()) == "");
    SUBCASE("all of the level is done") {
        describe_task.accept(FencePlanSet{id(3), plan({"pdu-a+pdu-b"})});
        describe_task.accept(answer(describe_task, 1, id(2), FenceStatus::failed));
        describe_task.accept(begin(describe_task, 0, {id(2), id(1)}));
        describe_task.accept(answer(describe_task, 0, id(2)));
        describe_task.accept(answer(describe_task, 1, id(1)));
        check_silence(describe_task);
        CHECK(switched_by(describe_task.state, member()) ==
              "pdu-a (run by n2) and pdu-b (run by n1)");
    }
    SUBCASE("a person was faster, and no device has") {
        describe_task.accept(ConfirmedOff{id(3), condemnation(describe_task).index, "bob"});
        CHECK(switched_by(describe_task.state, member()) == "");
    }
}

TEST_CASE("fence story: facts for machines name the node, the device and the result") {
    Told describe_task = fenced_cluster();
    describe_task.accept(FencePlanSet{id(3), plan({"pdu-a+pdu-b"})});
    condemn(describe_task);
    CHECK(fence_facts(describe_task.state, {.body = ArmedSet{Armed::no}}) == "");
    const auto begun = begin(describe_task, 0, {id(1), id(2)});
    describe_task.accept(begun);
    CHECK(fence_facts(describe_task.state, {.body = begun}) == "fenced=n3 result=begun");
    const auto failed = answer(describe_task, 1, id(2), FenceStatus::failed);
    describe_task.accept(failed);
    CHECK(fence_facts(describe_task.state, {.body = failed}) ==
          "fenced=n3 device=pdu-b result=failed");
}

TEST_CASE("fence story: the tree names the attempt, its level and each device") {
    Told describe_task = fenced_cluster();
    describe_task.accept(FencePlanSet{id(3), plan({"bmc-n3", "pdu-a+pdu-b", "self"})});
    condemn(describe_task);
    describe_task.accept(begin(describe_task, 0, {id(1)}));
    describe_task.accept(answer(describe_task, 0, id(1), FenceStatus::failed));
    describe_task.accept(begin(describe_task, 1, {id(2), id(1)}));
    const auto tree =
        explain_fence(describe_task.state, *std::as_const(describe_task.state).member(id(3)));
    REQUIRE(tree.has_value());
    CHECK(tree->claim == "fencing attempt 2, level 2 of 3");
    REQUIRE(tree->because.size() == 3);
    CHECK(tree->because[0].claim == "pdu-a is being run by n2");
    CHECK(tree->because[2].claim == "its fencing levels are bmc-n3, then pdu-a+pdu-b, then self");
}

}  // namespace inquest::test::fence_story_test

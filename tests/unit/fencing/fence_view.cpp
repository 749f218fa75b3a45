// The devices as all members see them, and what of it is news for a person.
#include "heartbeat/fencing/fence_view.hpp"

#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

namespace inquest::fencing::fence_view_test {
namespace {

using namespace inquest::test;

const Instant start = Instant{} + 1h;

/// Member 3 has a BMC that anybody may ask, and behind it a power strip.
Told planned() {
    Told told = fenced_cluster();
    told.accept(FencePlanSet{id(3), plan({"bmc-n3", "pdu-a"})});
    return told;
}

wire::FenceDeviceReport sight(const char* device, bool ready, Duration age = 0s) {
    return {.device = device,
            .target = id(3),
            .ready = ready,
            .age = age,
            .held = age + 1s,
            .why = ready ? "on" : "no route"};
}

Fenceability seen_here(const Told& told, const char* device, bool ready, Instant seen) {
    return {.device = *told.state.device(device),
            .target = id(3),
            .node = "n3",
            .ready = ready,
            .why = "timed out",
            .seen = seen};
}

}  // namespace

TEST_CASE("fence view: only what the plans have that member ask is kept") {
    struct Row {
        const char* why;
        MemberId by;
        const char* device;
        std::size_t kept;
    };
    const Row rows[] = {{"a device of its levels", id(1), "bmc-n3", 1},
                        {"of whom it would switch off", id(3), "bmc-n3", 0},
                        {"of no member", id(9), "bmc-n3", 0},
                        {"a device that no level names", id(1), "san", 0},
                        {"no device", id(1), "bmc-n9", 0},
                        {"one that it may not ask", id(1), "pdu-b", 0}};
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = fenced_cluster();
        FenceDevice strip = *told.state.device("pdu-b");
        strip.run_by = {id(2)};
        told.accept(FenceDeviceSet{strip});
        told.accept(FencePlanSet{id(3), plan({"bmc-n3", "pdu-b"})});
        FenceView view;
        view.take(row.by, sight(row.device, true), told.state, start);
        view.take(row.by, sight(row.device, false), told.state, start);
        CHECK(view.remote_probes().size() == row.kept);
        told.accept(FencePlanSet{id(3), plan({"pdu-a"})});
        view.update_from(told.state);
        CHECK(view.remote_probes().empty());
    }
}

TEST_CASE("fence view: what is told is as old here as it was there") {
    const Told told = planned();
    FenceView view;
    view.take(id(2), sight("bmc-n3", true, 20s), told.state, start);
    REQUIRE(view.remote_probes().size() == 1);
    CHECK(view.remote_probes()[0].seen == start - 20s);
    CHECK(view.remote_probes()[0].since == start - 21s);
    view.take(id(2), sight("bmc-n3", true, 24h * 365), told.state, start);
    CHECK_MESSAGE(view.remote_probes()[0].seen == Instant{}, "no older than this machine's clock");
}

TEST_CASE("fence view: a change is news once, and names what would not do") {
    const Told told = planned();
    FenceView view;
    CHECK(view.judge(told.state, {}, start).empty());
    view.take(id(2), sight("bmc-n3", true), told.state, start);
    auto changes = view.judge(told.state, {}, start);
    REQUIRE(changes.size() == 1);
    CHECK(changes[0].node == "n3");
    CHECK(word(changes[0].from) == "unknown");
    CHECK(word(changes[0].to) == "ready");
    CHECK(view.judge(told.state, {}, start + 1s).empty());

    view.take(id(2), sight("bmc-n3", false), told.state, start + 2s);
    view.take(id(2), sight("pdu-a", true), told.state, start + 2s);
    changes = view.judge(told.state, {}, start + 2s);
    REQUIRE(changes.size() == 1);
    CHECK(word(changes[0].to) == "later-level");
    CHECK(changes[0].why == "bmc-n3 from n2: no route");
    CHECK(word(view.readiness(id(3))) == "later-level");
    CHECK(word(view.readiness(id(2))) == "unplanned");

    view.take(id(2), sight("pdu-a", false), told.state, start + 3s);
    changes = view.judge(told.state, {seen_here(told, "pdu-a", false, start)}, start + 3s);
    REQUIRE(changes.size() == 1);
    CHECK(word(changes[0].from) == "later-level");
    CHECK(word(changes[0].to) == "unfenceable");
    CHECK(changes[0].why ==
          "pdu-a from here: timed out; bmc-n3 from n2: no route; pdu-a from n2: no route");

    CHECK_MESSAGE(view.judge(told.state, {}, start + 1h).empty(),
                  "that nobody has looked for an hour is not known to be good or bad");
    CHECK(word(view.readiness(id(3))) == "unknown");
    view.take(id(2), sight("bmc-n3", true), told.state, start + 1h);
    changes = view.judge(told.state, {}, start + 1h);
    REQUIRE(changes.size() == 1);
    CHECK(word(changes[0].from) == "unfenceable");
    CHECK(word(changes[0].to) == "ready");
}

TEST_CASE("fence view: a watchdog that is not reported does not hide a failing device") {
    Told told = fenced_cluster();
    told.accept(FencePlanSet{id(3), plan({"bmc-n3", "self"})});
    for (const Armed armed : {Armed::no, Armed::yes}) {
        told.state.armed = armed;
        FenceView view;
        CHECK(view.judge(told.state, {}, start).empty());
        view.take(id(2), sight("bmc-n3", false), told.state, start);
        const auto changes = view.judge(told.state, {}, start);
        REQUIRE(changes.size() == 1);
        CHECK(changes[0].to ==
              (armed == Armed::no ? FenceReadiness::later : FenceReadiness::unfenceable));
    }
}

TEST_CASE("fence view: a failure that several nodes report is named once") {
    const Told told = planned();
    FenceView view;
    for (const int by : {1, 2}) view.take(id(by), sight("bmc-n3", false), told.state, start);
    view.take(id(2), sight("pdu-a", true), told.state, start);
    const auto changes = view.judge(told.state, {}, start);
    REQUIRE(changes.size() == 1);
    CHECK(changes[0].why == "bmc-n3 from n1 and n2: no route");
}

}  // namespace inquest::fencing::fence_view_test

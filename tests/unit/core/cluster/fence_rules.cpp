// Fence devices, plans and attempts as the rules of the state have them: what is accepted, what
// makes a receipt, and what a device that may be at work already keeps from happening.
#include "heartbeat/core/cluster/fence_rules.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <string>

namespace inquest::test::fence_rules_test {
namespace {

/// Condemned, and the first level of this plan has begun, every device asked by n1.
Told begun(std::initializer_list<const char*> levels, int devices = 1) {
    Told told = fenced_cluster();
    told.accept(FencePlanSet{id(3), plan(levels)});
    condemn(told);
    told.accept(begin(told, 0, std::vector<MemberId>(static_cast<std::size_t>(devices), id(1))));
    return told;
}

}  // namespace

TEST_CASE("fence rules: when an attempt is begun") {
    struct Row {
        const char* why;
        std::function<void(Told&, FenceBegun&)> change;
        std::string_view outcome;
    };
    const Row rows[] = {
        {"condemned, with a device and one to ask it", [](Told&, FenceBegun&) {}, "accepted"},
        {"by any other member", [](Told&, FenceBegun& said) { said.by = {id(2)}; }, "accepted"},
        {"another condemnation", [](Told&, FenceBegun& said) { ++said.condemnation; },
         "no-condemnation"},
        {"nobody is condemned", [](Told&, FenceBegun& said) { said.member = id(2); },
         "no-condemnation"},
        {"who is no member", [](Told&, FenceBegun& said) { said.member = id(9); },
         "no-condemnation"},
        {"by the node itself", [](Told&, FenceBegun& said) { said.by = {id(3)}; }, "not-fit"},
        {"by who is no member", [](Told&, FenceBegun& said) { said.by = {id(9)}; }, "not-fit"},
        {"by nobody", [](Told&, FenceBegun& said) { said.by = {}; }, "not-fit"},
        {"by two where one device is to be asked",
         [](Told&, FenceBegun& said) {
             said.by = {id(1), id(2)};
         },
         "not-fit"},
        {"a level that is not there", [](Told&, FenceBegun& said) { said.fence_level = 2; },
         "malformed"},
        {"a level without a device", [](Told&, FenceBegun& said) { said.fence_level = 1; },
         "not-fit"},
        {"not the next attempt", [](Told&, FenceBegun& said) { said.number = 2; }, "no-attempt"},
        {"the cluster observes by now",
         [](Told& told, FenceBegun&) { told.accept(ArmedSet{Armed::no}); }, "not-armed"},
        {"somebody works on it",
         [](Told& told, FenceBegun&) {
             told.accept(MaintenanceSet{id(3), Maintenance::on});
         },
         "in-maintenance"},
        {"a person was faster",
         [](Told& told, FenceBegun&) {
             told.accept(ConfirmedOff{id(3), condemnation(told).index, "alice"});
         },
         "already"},
        {"it was heard",
         [](Told& told, FenceBegun&) {
             told.accept(Acquitted{id(3), condemnation(told).index});
         },
         "no-condemnation"},
        {"a device that this member may not run",
         [](Told& told, FenceBegun&) { told.accept(FenceDeviceSet{bmc(3, {id(2)})}); }, "not-fit"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = fenced_cluster();
        told.accept(FencePlanSet{id(3), plan({"bmc-n3", "self"})});
        condemn(told);
        FenceBegun said = begin(told, 0, {id(1)});
        row.change(told, said);
        CHECK(word(told.tell(said)) == row.outcome);
    }
}

TEST_CASE("fence rules: attempts go on after the 65,535th, but not at level 2") {
    Told told = begun({"bmc-n3"});
    told.state.member(id(3))->condemnation->attempts = 0xffff;
    FenceBegun next = begin(told, 0, {id(1)});
    for (const Level level : {Level{2}, supported_level}) {
        told.state.level = level;
        next.number = next_attempt_number(condemnation(told), level);
        CHECK(word(told.tell(next)) == (level > 2 ? "accepted" : "no-attempt"));
    }
    CHECK(condemnation(told).attempts == 0x8000);
    CHECK(word(told.tell(next)) == "no-attempt");
}

TEST_CASE("fence rules: who a person wants off") {
    struct Row {
        const char* why;
        std::function<void(Told&, Condemned&)> change;
        std::string_view outcome;
    };
    const Row rows[] = {
        {"a node that is well", [](Told&, Condemned&) {}, "accepted"},
        {"also where the cluster observes: a person does not wait for it",
         [](Told& told, Condemned&) { told.accept(ArmedSet{Armed::no}); }, "accepted"},
        {"also in maintenance",
         [](Told& told, Condemned&) {
             told.accept(MaintenanceSet{id(3), Maintenance::on});
         },
         "accepted"},
        {"the boot that was meant is over",
         [](Told& told, Condemned&) {
             told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
         },
         "old-incarnation"},
        {"condemned, and no device was asked", [](Told& told, Condemned&) { condemn(told); },
         "accepted"},
        {"the cluster has asked a device already",
         [](Told& told, Condemned&) {
             condemn(told);
             told.accept(begin(told, 0, {id(1)}));
         },
         "condemned"},
        {"nothing could do it",
         [](Told& told, Condemned&) {
             told.accept(FencePlanSet{id(3), plan({"self", "operator"})});
         },
         "no-switch"},
        {"a person has seen no silence", [](Told&, Condemned& said) { said.silence = 3s; },
         "malformed"},
        {"and is no storm", [](Told&, Condemned& said) { said.hold = Hold::storm; }, "malformed"},
        {"a name that is too long",
         [](Told&, Condemned& said) { said.user = std::string(name_bytes_max + 1, 'a'); },
         "malformed"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = fenced_cluster();
        told.accept(FencePlanSet{id(3), plan({"bmc-n3", "self"})});
        Condemned said = wish();
        row.change(told, said);
        CHECK(word(told.tell(said)) == row.outcome);
    }
}

TEST_CASE("level 0: a request does not replace a condemnation") {
    Told told = fenced_cluster(3, 0);
    told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    condemn(told);
    CHECK(word(told.tell(wish())) == "condemned");
}

TEST_CASE("fence rules: a wish is no part of a storm, and needs more than a node without guests") {
    Told told = fenced_cluster();
    told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    told.accept(ArmedSet{Armed::no});
    told.accept(wish());
    CHECK(condemnation(told).requested_by == "alice");
    CHECK(word(told.tell(NoVmsDeclared{id(3), condemnation(told).index})) == "being-fenced");
    told.accept(begin(told, 0, {id(1)}));
    CHECK(told.state.fences.empty());
    CHECK(word(told.tell(Acquitted{id(3), condemnation(told).index})) == "being-fenced");
    told.accept(answer(told, 0, id(1)));
    check_silence(told);
    CHECK(condemnation(told).receipt == Receipt::power_off);
    told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
    CHECK_MESSAGE(!std::as_const(told.state).member(id(3))->condemnation.has_value(),
                  "its next boot is a member as before");
    CHECK(sentence(entry(wish()), told.state) ==
          "condemned n3, incarnation 4: alice requested fencing");
}

TEST_CASE("fence rules: nobody is acquitted whom a device may be switching off") {
    Told told = begun({"bmc-n3"});
    CHECK(word(told.tell(Acquitted{id(3), condemnation(told).index})) == "being-fenced");
    SUBCASE("when it has failed, nobody is at work any more") {
        told.accept(answer(told, 0, id(1), FenceStatus::failed));
        told.accept(Acquitted{id(3), condemnation(told).index});
    }
    SUBCASE("when it has done its work, the node is off") {
        told.accept(answer(told, 0, id(1)));
        CHECK(word(told.tell(Acquitted{id(3), condemnation(told).index})) == "being-fenced");
    }
    SUBCASE("one of two has failed, and the other may be at work") {
        Told two = begun({"pdu-a+pdu-b"}, 2);
        two.accept(answer(two, 0, id(1), FenceStatus::failed));
        CHECK(word(two.tell(Acquitted{id(3), condemnation(two).index})) == "being-fenced");
        two.accept(answer(two, 1, id(1)));
        two.accept(Acquitted{id(3), condemnation(two).index});
    }
}

TEST_CASE("fence rules: what a device's answer is worth") {
    struct Row {
        const char* why;
        std::function<void(Told&, FenceResultRecorded&)> change;
        std::string_view outcome;
        Receipt receipt;
    };
    const Row rows[] = {
        {"it is off", [](Told&, FenceResultRecorded&) {}, "accepted", Receipt::power_off},
        {"it is not", [](Told&, FenceResultRecorded& said) { said.result = FenceStatus::failed; },
         "accepted", Receipt::none},
        {"nothing is known yet",
         [](Told&, FenceResultRecorded& said) { said.result = FenceStatus::awaited; }, "malformed",
         Receipt::none},
        {"of another attempt", [](Told&, FenceResultRecorded& said) { ++said.attempt; },
         "no-attempt", Receipt::none},
        {"of another condemnation", [](Told&, FenceResultRecorded& said) { ++said.condemnation; },
         "no-condemnation", Receipt::none},
        {"of a task that is not there", [](Told&, FenceResultRecorded& said) { said.task = 1; },
         "malformed", Receipt::none},
        {"by one who did not ask", [](Told&, FenceResultRecorded& said) { said.by = id(2); },
         "not-fit", Receipt::none},
        {"more words than there is room for",
         [](Told&, FenceResultRecorded& said) {
             said.result = FenceStatus::failed;
             said.why = std::string(fence_why_bytes_max + 1, 'x');
         },
         "malformed", Receipt::none},
        {"another attempt has begun meanwhile",
         [](Told& told, FenceResultRecorded&) { told.accept(begin(told, 0, {id(2)})); },
         "no-attempt", Receipt::none},
        {"it reboots meanwhile",
         [](Told& told, FenceResultRecorded&) {
             told.accept(IncarnationBegun{id(3), Incarnation(5), 50U});
         },
         "no-condemnation", Receipt::none},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = begun({"bmc-n3"});
        FenceResultRecorded said = answer(told, 0, id(1));
        row.change(told, said);
        CHECK(word(told.tell(said)) == row.outcome);
        if (const auto before = told.state.member(id(3))->condemnation)
            told.tell(PowerOffChecked{id(3), before->power_index, 1s});
        const auto& stands = told.state.member(id(3))->condemnation;
        CHECK(word(stands ? stands->receipt : Receipt::none) == word(row.receipt));
    }
}

TEST_CASE("fence rules: nobody speaks for the member that asked the device") {
    Told told = begun({"bmc-n3"});
    ClusterEntry said = asked(answer(told, 0, id(1)));
    said.asked_by = id(2);
    CHECK(word(told.tell(said)) == "malformed");
}

TEST_CASE("fence rules: all of a level must succeed") {
    Told told = begun({"pdu-a+pdu-b"}, 2);
    told.accept(answer(told, 1, id(1)));
    check_silence(told);
    CHECK(condemnation(told).receipt == Receipt::none);
    CHECK(word(told.tell(answer(told, 1, id(1)))) == "already");
    told.accept(answer(told, 0, id(1)));
    check_silence(told);
    CHECK(condemnation(told).receipt == Receipt::power_off);
    CHECK(word(told.tell(answer(told, 0, id(1), FenceStatus::failed))) == "already");
}

TEST_CASE("fence rules: what is proven by what") {
    struct Row {
        const char* why;
        const char* level;
        int devices;
        Receipt receipt;
    };
    const Row rows[] = {
        {"power", "bmc-n3", 1, Receipt::power_off},
        {"storage alone is a cut", "san", 1, Receipt::storage_cut},
        {"power and storage is power", "san+bmc-n3", 2, Receipt::power_off},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = begun({row.level}, row.devices);
        for (int task = 0; task < row.devices; ++task) told.accept(answer(told, task, id(1)));
        if (row.receipt == Receipt::power_off) check_silence(told);
        CHECK(word(condemnation(told).receipt) == word(row.receipt));
    }
}

TEST_CASE("fence rules: a plan says whether the node's own reset is a proof") {
    struct Row {
        const char* why;
        std::vector<const char*> levels;
        std::string_view outcome;
        Receipt receipt;
    };
    const Row rows[] = {
        {"no plan: nothing else could be", {}, "accepted", Receipt::self_fence_elapsed},
        {"a level of its own", {"bmc-n3", "self"}, "accepted", Receipt::self_fence_elapsed},
        {"no level names it", {"bmc-n3", "operator"}, "no-terms", Receipt::none},
        {"only with a device, and none has been asked", {"bmc-n3+self"}, "already", Receipt::none},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = fenced_cluster();
        FenceTopology made;
        for (const char* level : row.levels) made.levels.push_back(*parse_level(level));
        if (!row.levels.empty()) told.accept(FencePlanSet{id(3), made});
        const Watchdog card{WatchdogKind::hardware, Trusted::yes, 9s};
        told.accept(SelfFencingSet{id(3), Incarnation(4), told.state.timing_index, card});
        condemn(told);
        CHECK(word(told.tell(SelfFenceElapsed{id(3), condemnation(told).index, 1h})) ==
              row.outcome);
        CHECK(word(condemnation(told).receipt) == word(row.receipt));
    }
}

TEST_CASE("fence rules: no plan rests on a watchdog that is known not to be trusted") {
    struct Row {
        const char* why;
        std::optional<Trusted> trusted;
        const char* level;
        std::string_view outcome;
    };
    const Row rows[] = {
        {"nothing is known of it yet", std::nullopt, "self", "accepted"},
        {"trusted", Trusted::yes, "self", "accepted"},
        {"softdog, and nobody has allowed it in writing", Trusted::no, "self", "not-trusted"},
        {"nor beside a device", Trusted::no, "bmc-n3+self", "not-trusted"},
        {"a device alone asks nothing of it", Trusted::no, "bmc-n3", "accepted"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = fenced_cluster();
        const Watchdog timer{WatchdogKind::software, row.trusted.value_or(Trusted::no), 9s};
        if (row.trusted)
            told.accept(SelfFencingSet{id(3), Incarnation(4), told.state.timing_index, timer});
        const FenceTopology before = told.state.member(id(3))->fence;
        CHECK(word(told.tell(FencePlanSet{id(3), plan({row.level})})) == row.outcome);
        CHECK((told.state.member(id(3))->fence == before) == (row.outcome != "accepted"));
    }
}

TEST_CASE("fence rules: a device and the node's own reset, in either order") {
    for (const bool device_first : {true, false}) {
        CAPTURE(device_first);
        Told told = fenced_cluster();
        told.accept(FencePlanSet{id(3), plan({"san+self"})});
        const Watchdog card{WatchdogKind::hardware, Trusted::yes, 9s};
        told.accept(SelfFencingSet{id(3), Incarnation(4), told.state.timing_index, card});
        condemn(told);
        told.accept(begin(told, 0, {id(1)}));
        const auto elapse = [&] {
            told.accept(SelfFenceElapsed{id(3), condemnation(told).index, 1h});
        };
        if (!device_first) elapse();
        CHECK(condemnation(told).receipt == Receipt::none);
        told.accept(answer(told, 0, id(1)));
        if (device_first) {
            CHECK(condemnation(told).receipt == Receipt::none);
            elapse();
        }
        CHECK(condemnation(told).receipt == Receipt::storage_cut);
    }
}

TEST_CASE("fence rules: the fence rate limit") {
    Told told = fenced_cluster(5);
    for (const int number : {2, 3, 4}) {
        if (number != 3) told.accept(FenceDeviceSet{bmc(number)});
        told.accept(FencePlanSet{id(number), plan({("bmc-n" + std::to_string(number)).c_str()})});
        condemn(told, number);
    }
    told.accept(begin(told, 0, {id(1)}));
    FenceBegun second = begin(told, 0, {id(1)}, 2);
    const auto begin_after = [&](Duration age) {
        second.last_fence_age = age;
        return word(Told(told).tell(second));
    };
    CHECK(begin_after(5min + 1ns) == "accepted");
    CHECK(begin_after(5min) == "storm");
    CHECK(begin_after(0s) == "storm");
    FenceBegun third = begin(told, 0, {id(1)}, 4);
    third.last_fence_age = 1s;
    SUBCASE("another attempt at the same node is no other node") {
        told.accept(answer(told, 0, id(1), FenceStatus::failed));
        told.accept(begin(told, 0, {id(5)}));
    }
    SUBCASE("a person has released it") {
        told.accept(HoldLifted{id(2), condemnation(told, 2).index});
        told.accept(second);
        CHECK(word(told.tell(third)) == "storm");
    }
    SUBCASE("more may be switched off where the cluster says so") {
        told.accept(FenceRateLimitSet{{.limit = 2, .window = 5min}});
        told.accept(second);
        CHECK(word(told.tell(third)) == "storm");
    }
}

TEST_CASE("level 0: the fence rate limit counts whole seconds of the wall clock") {
    Told told = fenced_cluster(5, 0);
    told.accept(FenceDeviceSet{bmc(2)});
    told.accept(FencePlanSet{id(2), plan({"bmc-n2"})});
    told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    condemn(told, 2);
    condemn(told, 3);
    told.accept(begin(told, 0, {id(1)}));
    FenceBegun second = begin(told, 0, {id(1)}, 2);
    for (const std::int64_t wall_seconds : {10, 1010, 1310, 1311}) {
        second.wall_seconds = wall_seconds;
        CHECK(word(told.tell(second)) == (wall_seconds == 1311 ? "accepted" : "storm"));
    }
}

TEST_CASE("fence rules: a hold keeps every device still, and ends by itself only after a storm") {
    struct Row {
        const char* why;
        Hold hold;
        HoldLifted::Reason reason;
        Duration last_fence_age;
        std::string_view outcome;
    };
    using Reason = HoldLifted::Reason;
    const Row rows[] = {
        {"a person ends any", Hold::too_many, Reason::user, 0s, "accepted"},
        {"... of a storm too", Hold::storm, Reason::user, 0s, "accepted"},
        {"time ends none of those that a person must look at", Hold::too_many, Reason::storm_over,
         24h, "storm"},
        {"nor where a fate is shared", Hold::same_fate, Reason::storm_over, 24h, "storm"},
        {"a storm is not over", Hold::storm, Reason::storm_over, 5min, "storm"},
        {"it is", Hold::storm, Reason::storm_over, 5min + 1ns, "accepted"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = fenced_cluster(5);
        told.accept(FenceDeviceSet{bmc(2)});
        told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
        told.accept(FencePlanSet{id(2), plan({"bmc-n2"})});
        condemn(told, 3);
        told.accept(begin(told, 0, {id(1)}));
        condemn(told, 2, row.hold);
        CHECK(word(told.tell(begin(told, 0, {id(1)}, 2))) == "storm");
        CHECK(word(told.tell(HoldLifted{id(2), condemnation(told, 2).index, row.reason, 0,
                                        row.last_fence_age})) == row.outcome);
    }
}

TEST_CASE("fence rules: a device goes only when no plan names it, a member goes from all") {
    Told told = fenced_cluster(4);
    told.accept(FenceDeviceSet{bmc(3, {id(1), id(4)})});
    told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    CHECK(word(told.tell(FenceDeviceDropped{"bmc-n3"})) == "device-in-use");
    CHECK(word(told.tell(FenceDeviceDropped{"bmc-n9"})) == "no-device");
    told.accept(FenceDeviceDropped{"pdu-b"});
    CHECK(told.state.device("pdu-b") == nullptr);
    told.accept(Removed{id(4), key(9)});
    CHECK(told.state.device("bmc-n3")->run_by == std::vector<MemberId>{id(1)});
    told.accept(Removed{id(3), key(10)});
    CHECK(told.state.device("pdu-a")->plugs.empty());
}

TEST_CASE("fence rules: what could switch off the wrong machine is never agreed on") {
    Told told = fenced_cluster();
    told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    CHECK(word(told.tell(FencePlanSet{id(2), plan({"bmc-n3"})})) == "unsound");
    CHECK(word(told.tell(FencePlanSet{id(3), plan({"bmc-n4"})})) == "unsound");
    CHECK(word(told.tell(FenceDeviceSet{bmc(3, {id(3)})})) == "unsound");
    CHECK(word(told.tell(FenceRateLimitSet{{.limit = 0, .window = 5min}})) == "unsound");
}

}  // namespace inquest::test::fence_rules_test

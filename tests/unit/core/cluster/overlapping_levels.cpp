// Fence levels that run side by side: when the next one begins, and what each result counts for.
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::overlapping_levels_test {
namespace {

/// Member 3 owns one VM, which `san` covers.
struct Cluster : VmsTold {
    FenceExecutors executors;
    std::vector<std::string> silent;
    std::optional<std::size_t> reporting_off;
    bool is_heard = false;
    bool is_hold_due = false;

    explicit Cluster(const FenceTopology& levels) {
        executors.push_back(id(1));
        executors.push_back(id(2));
        FenceDevice san = *told.state.device("san");
        san.covers = {"nfs:san"};
        told.accept(FenceDeviceSet{san});
        told.accept(FencePlanSet{id(3), levels});
        VmSettings settings = vm_settings();
        settings.disks = {{1, digest_of("nfs:san")}};
        accept(guarded(1, settings));
        accept(given(1, 3));
    }
    const AgreedMember& target() const { return *told.state.member(id(3)); }
    std::optional<FenceBegun> next(const FenceWaits& waits = {}) const {
        return next_fence(told.state, target(),
                          {executors, {}, reporting_off, silent, is_heard, is_hold_due}, waits);
    }
    /// Begins the next attempt, which must be at that level, and returns its index.
    std::uint64_t begin_level(int level, const FenceWaits& waits = {}) {
        const auto begun = next(waits);
        REQUIRE(begun.has_value());
        CHECK(begun->fence_level == level);
        told.accept(*begun);
        return told.state.index;
    }
    void report(std::uint64_t attempt, std::uint8_t task, FenceStatus result = FenceStatus::done) {
        const Condemnation& current = condemnation(told);
        told.accept(FenceResultRecorded{id(3), current.index, attempt, task,
                                        find_attempt(current, attempt)->tasks[task].by, result,
                                        ""});
    }
    Receipt receipt() const { return condemnation(told).receipt; }
    void boot() { told.accept(IncarnationBegun{id(3), Incarnation(5), 50U}); }
};

Cluster condemned(std::initializer_list<const char*> levels) {
    Cluster cluster(plan(levels));
    condemn(cluster.told);
    return cluster;
}

constexpr FenceWaits silence{.begun = fence_silence_limit};

}  // namespace

TEST_CASE("overlapping levels: when the next level begins") {
    Cluster cluster = condemned({"bmc-n3", "pdu-a"});
    cluster.begin_level(0);
    CHECK_FALSE(cluster.next({.begun = fence_silence_limit - 1ns}));
    CHECK(cluster.next(silence).value().keeps_others);
    SUBCASE("at once, if the device has answered no query") {
        cluster.silent = {"bmc-n3"};
        cluster.begin_level(1);
    }
    SUBCASE("not for a node that is heard") {
        cluster.is_heard = true;
        CHECK_FALSE(cluster.next(silence));
    }
    SUBCASE("not within the agent's own delay") {
        FenceDevice device = bmc(3);
        device.options.insert(device.options.begin(), {"delay", "15"});
        cluster.told.accept(FenceDeviceSet{device});
        CHECK_FALSE(cluster.next({.begun = 19s}));
        CHECK(cluster.next({.begun = 20s}));
        cluster.silent = {"bmc-n3"};
        CHECK_FALSE(cluster.next({.begun = 14s}));
        CHECK(cluster.next({.begun = 15s}));
    }
}

TEST_CASE("overlapping levels: a failure opens no further level while the node is heard") {
    Cluster cluster = condemned({"bmc-n3", "pdu-a", "san"});
    cluster.begin_level(0);
    cluster.report(cluster.begin_level(1, silence), 0, FenceStatus::failed);
    CHECK(cluster.next());
    cluster.is_heard = true;
    CHECK_FALSE(cluster.next());
}

TEST_CASE("overlapping levels: a manual fence keeps the order") {
    Cluster manual(plan({"bmc-n3", "pdu-a"}));
    manual.told.accept(wish());
    manual.begin_level(0);
    CHECK_FALSE(manual.next(silence));
}

TEST_CASE("overlapping levels: a part counts for its own attempt only") {
    Cluster cluster = condemned({"bmc-n3+pdu-a", "pdu-a+pdu-b"});
    const auto first = cluster.begin_level(0);
    cluster.report(first, 1);
    const auto second = cluster.begin_level(1, silence);
    cluster.report(second, 1);
    check_silence(cluster.told);
    CHECK(cluster.receipt() == Receipt::none);
    cluster.report(second, 0);
    check_silence(cluster.told);
    CHECK(cluster.receipt() == Receipt::power_off);
}

TEST_CASE("overlapping levels: a cut after the power-off changes nothing") {
    Cluster cluster = condemned({"bmc-n3", "san"});
    const auto power = cluster.begin_level(0);
    const auto cut = cluster.begin_level(1, silence);
    cluster.report(power, 0);
    check_silence(cluster.told);
    cluster.report(cut, 0);
    CHECK(cluster.receipt() == Receipt::power_off);
    CHECK(switched_by(cluster.told.state, cluster.target()) == "bmc-n3 (run by n1)");
}

TEST_CASE("overlapping levels: orders go on after the receipt") {
    Cluster cluster = condemned({"bmc-n3", "san"});
    const auto power = cluster.begin_level(0);
    const auto cut = cluster.begin_level(1, silence);
    const OrderEnded expiry{id(3), power, order_lifetime({.timeout = fence_timeout_default})};
    CHECK(cluster.tell(expiry) == "already");
    cluster.report(cut, 0);
    CHECK(cluster.receipt() == Receipt::storage_cut);
    CHECK_FALSE(cluster.owned());
    CHECK(switched_by(cluster.told.state, cluster.target()) == "san (run by n1)");
    CHECK(fence_headline(cluster.told.state, cluster.target()) ==
          "do not power it on yet, because bmc-n3 may still act");
    SUBCASE("a late power-off is recorded, and a new boot then waits for nothing") {
        cluster.report(power, 0);
        check_silence(cluster.told);
        CHECK(cluster.receipt() == Receipt::power_off);
        cluster.boot();
        CHECK_FALSE(cluster.target().pending_fence);
    }
    SUBCASE("a new boot waits for the open order") {
        cluster.boot();
        CHECK(cluster.target().pending_fence);
    }
    SUBCASE("an order without a result expires") {
        CHECK(cluster.tell(OrderEnded{id(3), power, expiry.waited - 1ns}) == "too-soon");
        cluster.accept(expiry);
        cluster.boot();
        CHECK_FALSE(cluster.target().pending_fence);
    }
}

TEST_CASE("overlapping levels: an overtaken level is taken over, and delays an acquittal") {
    Cluster cluster = condemned({"bmc-n3", "pdu-a"});
    cluster.begin_level(0);
    cluster.report(cluster.begin_level(1, silence), 0, FenceStatus::failed);
    CHECK(cluster.tell(Acquitted{id(3), condemnation(cluster.told).index}) == "being-fenced");
    CHECK_FALSE(cluster.next({.ended = 1h}));
    cluster.executors = {};
    cluster.executors.push_back(id(2));
    cluster.begin_level(0);
    CHECK(condemnation(cluster.told).abandoned);
}

TEST_CASE("overlapping levels: a node that is off stays outside the storm limit") {
    Cluster cluster = condemned({"bmc-n3+san", "san", "bmc-n3"});
    cluster.reporting_off = 0;
    cluster.is_hold_due = true;
    cluster.report(cluster.begin_level(0), 0);
    cluster.report(cluster.begin_level(2, silence), 0);
    check_silence(cluster.told);
    CHECK(cluster.receipt() == Receipt::power_off);
    CHECK(cluster.told.state.fences.empty());
}

TEST_CASE("the event of a plan names its panic_delay") {
    FencePlanSet set{id(3), plan({"bmc-n3"})};
    const Cluster cluster(set.plan);
    CHECK(sentence(entry(set), cluster.told.state).ends_with(" to bmc-n3"));
    set.plan.panic_delay = 2min;
    CHECK(sentence(entry(set), cluster.told.state).ends_with("bmc-n3, with a panic_delay of 2m"));
}

TEST_CASE("panic_delay follows an announced panic only, and ends when the node is off") {
    FenceTopology levels = plan({"bmc-n3"});
    levels.panic_delay = 2min;
    Cluster cluster(levels);
    condemn(cluster.told);
    CHECK(cluster.next());
    cluster.told.state.member(id(3))->condemnation->cause = Cause::panic;
    CHECK(fence_headline(cluster.told.state, cluster.target())
              .starts_with("its kernel has panicked, and has 2m for a crash"));
    CHECK_FALSE(cluster.next({.condemned = 2min - 1ns}));
    CHECK(cluster.next({.condemned = 2min}));
    cluster.reporting_off = 0;
    CHECK(cluster.next());
}

}  // namespace inquest::test::overlapping_levels_test

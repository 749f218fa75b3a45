// Guarded VMs: options, many disks, conditional moves, and the node that keeps an unguarded VM.
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_extended_settings.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::vm_settings_test {
namespace {

VmSettings with_disks(std::uint64_t count, std::uint64_t first = 1) {
    VmSettings settings = vm_settings();
    for (std::uint64_t i = 0; i < count; ++i) settings.disks.push_back({first + i, ~i});
    return settings;
}

}  // namespace

TEST_CASE("vm settings: 256 disks are agreed on, and more are refused") {
    VmsTold cluster;
    cluster.accept(guarded(1, with_disks(256)));
    CHECK(cluster.vm(1).settings == with_disks(256));
    CHECK(cluster.vms().partial.empty());
    CHECK(cluster.tell(guarded(2, with_disks(21, 256))) == "disk-taken");
    CHECK(cluster.tell(guarded(2, with_disks(257, 1000))) == "too-many-disks");
}

TEST_CASE("level 2: a VM has 20 disks") {
    VmsTold cluster(3, 2);
    CHECK(cluster.tell(guarded(1, with_disks(20))) == "accepted");
    CHECK(cluster.tell(guarded(2, with_disks(21, 100))) == "old-level");
}

TEST_CASE("vm settings: options of any name are kept, also when the disks change") {
    VmsTold cluster;
    VmSettings settings = vm_settings();
    settings.options = {{"a.later_option", "x = 1"}, {"empty", ""}};
    cluster.accept(guarded(1, settings));
    cluster.accept(given(1, 3));
    const VmRedefined grown{uuid(1), id(3), Incarnation(4),      1,
                            1024,    1,     settings.definition, with_disks(40).disks};
    for (int step = 0; step < 5 && cluster.vm(1).settings.disks.empty(); ++step)
        std::visit([&](const auto& said) { cluster.accept(said); },
                   next_to_redefine(cluster.vms(), grown));
    CHECK(cluster.vm(1).settings.disks == grown.disks);
    CHECK(cluster.vm(1).settings.options == settings.options);

    for (const auto& bad : std::vector<std::vector<VmOption>>{{{"b", ""}, {"a", ""}},
                                                              {{"a", ""}, {"a", ""}},
                                                              {{"A", ""}},
                                                              {{"a", "1\n2"}},
                                                              {{"a", std::string(256, 'x')}}}) {
        settings.options = bad;
        CHECK(cluster.tell(guarded(2, settings)) == "malformed");
    }
    CHECK_FALSE(parse_extended_settings("disk 1 2 0\n").has_value());
    CHECK_FALSE(parse_extended_settings("option a=1").has_value());
}

TEST_CASE("vm moves: a hand-over undoes neither a stop nor a move") {
    VmsTold cluster;
    cluster.accept(guarded(1));
    cluster.accept(given(1, 3));
    const VmTargetSet hand_over{.uuid = uuid(1), .destination = id(2), .from = id(3)};
    SUBCASE("nothing came between") { CHECK(cluster.tell(hand_over) == "accepted"); }
    SUBCASE("a stop") {
        cluster.accept(VmTargetSet{uuid(1), TargetRole::stopped});
        CHECK(cluster.tell(hand_over) == "not-wanted");
    }
    SUBCASE("a move") {
        cluster.accept(released(1, 3));
        cluster.accept(given(1, 1, 2));
        CHECK(cluster.tell(hand_over) == "not-owner");
    }
}

TEST_CASE("vm unguard: the state remembers the nodes until each has done its part") {
    VmsTold cluster;
    cluster.accept(guarded(1));
    cluster.accept(given(1, 1));
    CHECK(cluster.tell(VmUnguarded{uuid(1), id(1), id(2)}) == "owned");
    cluster.accept(VmUnguarded{uuid(1), id(1), id(1)});
    const std::uint64_t index = cluster.told.state.index;
    const auto& unguarded = cluster.vms().unguarded;
    REQUIRE(unguarded.size() == 1);
    CHECK(unguarded[0].definition.text() == "<domain/>");
    CHECK(cluster.tell(VmUnguardDone{uuid(1), index - 1, id(2)}) == "already");
    cluster.accept(VmUnguardDone{uuid(1), index, id(1)});
    cluster.accept(VmUnguardDone{uuid(1), index, id(2)});
    CHECK(cluster.vms().unguarded.at(0).pending == std::vector{id(3)});
    SUBCASE("the last one reports") { cluster.accept(VmUnguardDone{uuid(1), index, id(3)}); }
    SUBCASE("it is removed") { cluster.accept(Removed{id(3), key(2)}); }
    SUBCASE("the VM is guarded again") { cluster.accept(guarded(1)); }
    CHECK(cluster.vms().unguarded.empty());
}

TEST_CASE("vm unguard: no node keeps a VM that is moving") {
    VmsTold cluster;
    cluster.accept(guarded(1));
    cluster.accept(given(1, 1));
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(2)});
    CHECK(cluster.tell(VmUnguarded{uuid(1), id(1), id(1)}) == "owned");
    cluster.accept(VmTargetSet{uuid(1), TargetRole::running, id(1)});
    CHECK_MESSAGE(cluster.tell(VmUnguarded{uuid(1), id(1), id(1)}) == "owned",
                  "a cancelled move lasts until its owner has ended it");
}

}  // namespace inquest::test::vm_settings_test

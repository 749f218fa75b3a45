// The entries that a node commits about its own boot, watchdog and guests.
#include "heartbeat/agreement/self_reports.hpp"

#include "tests/unit/agreement/armed.hpp"
#include "tests/unit/agreement/self_fencing.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <variant>

namespace inquest::test::self_fencing_test {

using namespace agreement;

namespace {

constexpr Incarnation boot{3};
constexpr std::uint32_t boot_tag = 9;

/// n2 has joined, and told of its boot.
ClusterState state_with_boot() {
    ClusterState state = cluster_of(3).state;
    state.timing_index = 5;
    state.member(id(2))->incarnation = boot;
    state.member(id(2))->boot_tag = boot_tag;
    return state;
}

/// n2 itself: its watchdog is open, guests run, and all is on its disk.
OwnStatus second() {
    return {.self = id(2),
            .incarnation = boot,
            .boot_tag = boot_tag,
            .watchdog = card,
            .guests = RunningVms::some,
            .durable = true};
}

void condemn(ClusterState& state, Receipt receipt = Receipt::none) {
    state.member(id(2))->condemnation = {
        .index = 17, .incarnation = boot, .testifiers = {}, .receipt = receipt, .user = {}};
}

}  // namespace

TEST_CASE("introduction: what a boot says of its watchdog, and of its guests once condemned") {
    enum class Owed : std::uint8_t { nothing, boot, self_fencing, release };
    struct Row {
        const char* why;
        void (*change)(ClusterState&, OwnStatus&);
        Owed owed;
    };
    const Row rows[] = {
        {"its watchdog is open", [](auto&, auto&) {}, Owed::self_fencing},
        {"one that proves nothing", [](auto&, auto& self) { self.watchdog = doubtful; },
         Owed::self_fencing},
        {"without guests too", [](auto&, auto& self) { self.guests = RunningVms::none; },
         Owed::self_fencing},
        {"none is open", [](auto&, auto& self) { self.watchdog.reset(); }, Owed::nothing},
        {"a crash could take back what it goes by", [](auto&, auto& self) { self.durable = false; },
         Owed::nothing},
        {"all is known",
         [](auto& state, auto&) {
             state.member(id(2))->self_fencing = SelfFencing{card, state.timing.lease};
         },
         Owed::nothing},
        {"another watchdog is",
         [](auto& state, auto&) {
             state.member(id(2))->self_fencing = SelfFencing{doubtful, state.timing.lease};
         },
         Owed::self_fencing},
        {"the lease is shorter by now",
         [](auto& state, auto&) {
             state.member(id(2))->self_fencing = SelfFencing{card, state.timing.lease + 1ns};
         },
         Owed::self_fencing},
        {"it has not told of its boot yet",
         [](auto&, auto& self) { self.incarnation = Incarnation(4); }, Owed::boot},
        {"the kernel is another one", [](auto&, auto& self) { self.boot_tag = 10; }, Owed::boot},
        {"condemned, with guests", [](auto& state, auto&) { condemn(state); }, Owed::nothing},
        {"condemned, and nobody has said whether any run",
         [](auto& state, auto& self) {
             condemn(state);
             self.guests = RunningVms::unknown;
         },
         Owed::nothing},
        {"condemned, without guests",
         [](auto& state, auto& self) {
             condemn(state);
             self.guests = RunningVms::none;
         },
         Owed::release},
        {"neither watchdog nor disk matter to that",
         [](auto& state, auto& self) {
             condemn(state);
             self.guests = RunningVms::none;
             self.watchdog.reset();
             self.durable = false;
         },
         Owed::release},
        {"a person has given their word",
         [](auto& state, auto& self) {
             condemn(state, Receipt::operator_confirmed);
             self.guests = RunningVms::none;
         },
         Owed::nothing},
        {"its time has run out",
         [](auto& state, auto& self) {
             condemn(state, Receipt::self_fence_elapsed);
             self.guests = RunningVms::none;
         },
         Owed::nothing},
        {"said before",
         [](auto& state, auto& self) {
             condemn(state, Receipt::no_vms);
             self.guests = RunningVms::none;
         },
         Owed::nothing},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        ClusterState state = state_with_boot();
        state.armed = Armed::yes;
        OwnStatus oneself = second();
        row.change(state, oneself);
        const auto said = next_self_report(state, oneself);
        REQUIRE(said.has_value() == (row.owed != Owed::nothing));
        switch (row.owed) {
            case Owed::nothing: break;
            case Owed::boot: CHECK(std::holds_alternative<IncarnationBegun>(*said)); break;
            case Owed::self_fencing:
                REQUIRE(std::holds_alternative<SelfFencingSet>(*said));
                CHECK((std::get<SelfFencingSet>(*said) ==
                       SelfFencingSet{id(2), boot, state.timing_index, *oneself.watchdog}));
                break;
            case Owed::release:
                REQUIRE(std::holds_alternative<NoVmsDeclared>(*said));
                CHECK((std::get<NoVmsDeclared>(*said) == NoVmsDeclared{id(2), 17}));
                break;
        }
    }
}

TEST_CASE("introduction: what is owed is accepted, and then it is owed no more") {
    Told told = cluster_of(3);
    told.accept(ArmedSet{Armed::yes});
    OwnStatus oneself = second();
    const auto tell = [&] {
        const auto said = next_self_report(told.state, oneself);
        REQUIRE(said.has_value());
        told.accept(*said);
    };
    tell();  // its boot
    tell();  // its self-fencing times
    CHECK_FALSE(next_self_report(told.state, oneself).has_value());
    told.accept(with_lease(told.state, 60s));
    CHECK_MESSAGE(!next_self_report(told.state, oneself), "a longer lease is in its terms already");
    told.accept(with_lease(told.state, 10s));
    tell();
    CHECK_FALSE(next_self_report(told.state, oneself).has_value());
    Condemned said{.member = id(2), .incarnation = boot, .silence = 3s};
    said.testifiers.push_back(id(1));
    said.testifiers.push_back(id(3));
    told.accept(said);
    told.accept(with_lease(told.state, 5s));
    CHECK_FALSE(next_self_report(told.state, oneself).has_value());
    oneself.guests = RunningVms::none;
    tell();
    CHECK_FALSE(next_self_report(told.state, oneself).has_value());
    told.accept(Acquitted{id(2), told.state.member(id(2))->condemnation->index});
    tell();  // the shorter lease, by now
    CHECK_FALSE(next_self_report(told.state, oneself).has_value());
}

}  // namespace inquest::test::self_fencing_test

// What level 5 makes of the settings that release 0.5 has stored, and what it refuses from then on.
#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::test::stored_settings_test {
namespace {

const LevelSet level_5{5, "0.6"};

Told stored_with(const FenceTopology& levels) {
    Told told = fenced_cluster(3, 4);
    if (!levels.levels.empty()) told.accept(FencePlanSet{id(3), levels});
    return told;
}

FenceTopology renewed(const FenceTopology& levels) {
    Told told = stored_with(levels);
    told.accept(level_5);
    return told.state.member(id(3))->fence;
}

bool event_says(const Told& told, const char* words) {
    return sentence(entry(level_5), told.state).find(words) != std::string::npos;
}

TEST_CASE("from level 5 on, a power-off needs all outlets of a host") {
    CHECK(renewed(plan({"bmc-n3", "pdu-a", "pdu-b", "self"})) ==
          plan({"bmc-n3", "pdu-a+pdu-b", "self"}));
    CHECK(renewed(plan({"pdu-b+san", "pdu-a+pdu-b"})) == plan({"pdu-b+san+pdu-a", "pdu-a+pdu-b"}));
    FenceTopology meant = plan({"pdu-a", "pdu-b"});
    meant.any_outlet_suffices = true;
    for (const FenceTopology& safe : {meant, plan({"pdu-a+self", "pdu-b+bmc-n3"}), plan({})})
        CHECK(renewed(safe) == safe);

    Told told = stored_with(plan({"pdu-a", "pdu-b"}));
    CHECK(event_says(told, "a power-off of n3 needs all outlets"));
    told.accept(level_5);
    CHECK(told.tell(FencePlanSet{id(3), plan({"pdu-a", "pdu-b"})}) == EntryRefusal::invalid_state);
    condemn(told);
    told.accept(begin(told, 0, {id(1), id(2)}));
    told.accept(answer(told, 0, id(1)));
    CHECK(condemnation(told).receipt == Receipt::none);
    told.accept(answer(told, 1, id(2)));
    told.accept(PowerOffChecked{id(3), condemnation(told).power_index, 1s});
    CHECK(condemnation(told).receipt == Receipt::power_off);
}

TEST_CASE("a host with more outlets than a level holds waits for a person") {
    Told told = stored_with(plan({}));
    for (const char* name : {"pdu-c", "pdu-d", "pdu-e"}) {
        FenceDevice device = *told.state.device("pdu-a");
        device.name = device.options.front().value = name;
        told.accept(FenceDeviceSet{device});
    }
    told.accept(FencePlanSet{id(3), plan({"pdu-a+pdu-b", "pdu-c+pdu-d+pdu-e"})});
    told.accept(level_5);
    CHECK(told.state.member(id(3))->fence == plan({"operator"}));
}

TEST_CASE("from level 5 on, no device takes a missing plug for off") {
    for (const char* name : {"missing_as_off", "missing-as-off"}) {
        Told told = stored_with(plan({"pdu-a"}));
        const FenceDevice sound = *told.state.device("pdu-a");
        FenceDevice lenient = sound;
        lenient.options.push_back({name, "0"});
        told.accept(FenceDeviceSet{lenient});
        CHECK(event_says(told, "missing_as_off is removed from pdu-a"));
        told.accept(level_5);
        CHECK(told.tell(FenceDeviceSet{lenient}) == EntryRefusal::invalid_state);
        CHECK(*told.state.device("pdu-a") == sound);
    }
}

TEST_CASE("level 5 replaces the recovery defaults of 0.5, and keeps other values") {
    Told unset = stored_with(plan({}));
    Told chosen = unset;
    CHECK(event_says(unset, "[recovery] takes the new defaults"));
    unset.accept(level_5);
    CHECK(unset.state.recovery == RecoveryPolicy{.on_storage_loss = OnStorageLoss::recover,
                                                 .on_network_loss = OnNetworkLoss::recover,
                                                 .power_on = true});
    chosen.accept(
        RecoveryPolicySet{{.on_network_loss = OnNetworkLoss::migrate, .mend_bonds = true}});
    CHECK(event_says(chosen, "defaults on_storage_loss = recover and power_on = true"));
    chosen.accept(level_5);
    CHECK(chosen.state.recovery == RecoveryPolicy{.on_storage_loss = OnStorageLoss::recover,
                                                  .on_network_loss = OnNetworkLoss::migrate,
                                                  .power_on = true,
                                                  .mend_bonds = true});
}

TEST_CASE("level 5 lengthens the default watchdog of 0.5, and keeps a chosen one") {
    const auto watchdog_after = [](const Timing& timing) {
        Told told = stored_with(plan({}));
        told.accept(TimingSet{timing});
        const bool is_announced = event_says(told, "watchdog = 23s");
        told.accept(level_5);
        CHECK(is_announced == (told.state.timing != timing));
        return told.state.timing.watchdog;
    };
    CHECK(watchdog_after({.condemn_after = 10s}) == 23s);
    CHECK(watchdog_after({.condemn_after = 10s, .lease = 4min}) == 23s);
    CHECK(watchdog_after({.condemn_after = 10s, .watchdog = 15s}) == 15s);
    CHECK(watchdog_after({.condemn_after = 10s, .lease = 12s}) == 10s);
    CHECK(watchdog_after({.condemn_after = 4s}) == 10s);
}

TEST_CASE("level 5 lengthens only the storage_timeout that was the default of 0.5") {
    const auto after_level_5 = [](int seconds) {
        Told told = stored_with(plan({}));
        told.accept(RecoveryPolicySet{{.storage_timeout = std::chrono::seconds(seconds)}});
        CHECK(event_says(told, "storage_timeout = 60s") == (seconds == 20));
        told.accept(level_5);
        return told.state.recovery->storage_timeout / std::chrono::seconds(1);
    };
    CHECK(after_level_5(20) == 60);
    CHECK(after_level_5(30) == 30);
}

}  // namespace
}  // namespace inquest::test::stored_settings_test

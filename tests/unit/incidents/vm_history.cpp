// The history from which every node reports the same availability.
#include "heartbeat/incidents/history_exchange.hpp"
#include "heartbeat/incidents/vm_availability.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace inquest::incidents::vm_history_test {
namespace {

using namespace std::chrono_literals;

constexpr Wall zero{1000h};

VmMark web(const char* state, Duration since) { return {1, "web", state, zero + since}; }

void see(VmHistory& history, const char* state, Duration at) {
    history.record({.time = zero + at, .vms = {web(state, at), {2, "db", "running", zero + at}}});
}

VmAvailability last_row(const VmHistory& history, const std::vector<Event>& events = {}) {
    const auto all = shared_availability(history, events, {}, zero + 1000s);
    return all.at(all.size() - 1);
}

/// Every seventh message is lost.
void deliver(VmHistory& from, VmHistory& to, const std::string& message, int& sent) {
    REQUIRE(message.size() < 1184);
    if (++sent % 7 == 0) return;
    for (const std::string& answer : take_history_message(to, message))
        deliver(to, from, answer, sent);
}

}  // namespace

TEST_CASE("vm history: a downtime counts once, across coordinators and a rename") {
    VmHistory history;
    see(history, "running", 0s);
    history.record({.time = zero + 70s, .vms = {web("unknown", 10s)}});
    see(history, "", 80s);
    CHECK(last_row(history).down / 1s == 990);
    SUBCASE("it was a false alarm") {
        history.record({zero + 90s, {web("unknown", 90s)}, {web("running", 90s)}});
        CHECK(last_row(history).causes.empty());
    }
    SUBCASE("its node had failed") {
        history.record({zero + 90s, {web("node", 10050ms)}, {web("running", 90s)}});
        history.record({.time = zero + 200s, .vms = {{1, "www 2", "stopped", zero + 200s}}});
        see(history, "running", -900h);
        const VmAvailability row = last_row(history);
        CHECK(row.vm == "www 2");
        CHECK(row.wanted / 1s == 200);
        CHECK(row.down / 1ms == 79950);
        CHECK(row.causes.size() == 1);
    }
}

TEST_CASE("vm history: the node's events supply the time before the upgrade, and no more") {
    VmHistory history;
    see(history, "running", 500s);
    const auto crash = [](Duration at) {
        return Event{.time = zero + at,
                     .kind = "downtime",
                     .to = "running",
                     .facts = "cause=crash down_ms=4000 vm=web"};
    };
    const VmAvailability row = last_row(history, {{.time = zero}, crash(100s), crash(600s)});
    CHECK(row.wanted / 1s == 1000);
    CHECK(row.down / 1s == 4);
}

TEST_CASE("vm history: nodes with gaps end with the same marks, within the bound") {
    VmHistory one(200), other(200), joined(200);
    for (int i = 0; i < 300; ++i)
        see(i / 20 % 4 == 1 ? other : one, i % 2 == 0 ? "running" : "crash", i * 2s);
    int sent = 0;
    for (int round = 0; round < 20; ++round) {
        deliver(one, other, history_offer(one), sent);
        deliver(joined, other, history_offer(joined), sent);
    }
    CHECK(one.text() == other.text());
    CHECK(one.text() == joined.text());
    CHECK(one.hash() == joined.hash());
    CHECK(one.records().size() == 203);
    CHECK(take_history_message(one, history_offer(joined)).empty());
    CHECK(shared_availability(joined, {}, {}, zero + 1000s).at(0).wanted / 1s == 800);
}

TEST_CASE("vm history: a clock that is a month behind erases nothing, and adds no month") {
    VmHistory history;
    see(history, "running", -900h);
    Duration before{};
    SUBCASE("the month was quiet") {}
    SUBCASE("it had a downtime") {
        history.record({zero, {web("node", -30s)}, {web("running", 0s)}});
        before = 30s;
    }
    see(history, "crash", 100s - 720h);
    history.record({.time = zero + 110s, .vms = {web("crash", 100s)}});
    CHECK(last_row(history).down / 1s == (before + 900s) / 1s);
    history.record({zero + 120s, {web("crash", 100s)}, {web("running", 120s)}});
    CHECK(last_row(history).down / 1s == (before + 20s) / 1s);
}

TEST_CASE("vm history: the marks of a clock that was ahead never count") {
    VmHistory history;
    see(history, "stopped", 1h);
    for (Duration at = 0s; at < 2h; at += 10s) {
        see(history, at == 100s ? "crash" : "running", at);
        if (at != 30min && at != 90min) continue;
        VmHistory peer;
        peer.merge(history.text());
        const VmAvailability row = shared_availability(peer, {}, {}, zero + at).at(1);
        CHECK(row.wanted / 1s == at / 1s);
        CHECK(row.down / 1s == 10);
    }
    CHECK(history.records().size() == 9);
}

TEST_CASE("vm history: a coordinator names a gap, and does not fill it") {
    VmHistory history;
    history.record({.time = zero - 25h, .vms = {web("running", -25h)}, .follows_gap = true});
    history.record({.time = zero, .vms = {web("node", -24h)}, .watched = 0s, .follows_gap = true});
    history.record({zero + 20s, {web("node", -24h)}, {web("running", 20s)}, 20s});
    CHECK(last_row(history).down / 1s == 20);
    CHECK(history.gap_ends({}, zero + 1h).size() == 1);
    CHECK(history.gap_ends(zero + 1s, zero + 1h).empty());
}

TEST_CASE("vm history: a damaged line is skipped") {
    VmHistory history, read;
    see(history, "running", 0s);
    std::string text = history.text();
    text[text.find("running")] = 'c';
    read.merge(text + "\n7 x");
    CHECK(read.records().size() == history.records().size() - 1);
}

}  // namespace inquest::incidents::vm_history_test

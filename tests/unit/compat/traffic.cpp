// Messages that the daemons of the last release have sent. Today's code reads each, and at that
// release's level writes the same bytes. A form that changes without a new level fails here.
#include "heartbeat/agreement/messages.hpp"
#include "heartbeat/bus/message.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "heartbeat/wire/beats/disk_slot.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/fence_device_report.hpp"
#include "heartbeat/wire/bus/health_report.hpp"
#include "heartbeat/wire/bus/history_message.hpp"
#include "heartbeat/wire/bus/hypervisor_report.hpp"
#include "heartbeat/wire/bus/ledger_codec.hpp"
#include "heartbeat/wire/bus/probe_request.hpp"
#include "heartbeat/wire/bus/release_note.hpp"
#include "heartbeat/wire/bus/state_disk_report.hpp"
#include "heartbeat/wire/local/control.hpp"
#include "heartbeat/wire/local/fence_line.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "tests/unit/compat/kept.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <fstream>
#include <span>
#include <string>
#include <vector>

namespace inquest::test::traffic_test {
namespace {

using wire::Bytes;

constexpr const char* last_release = "dbe9fb9";
constexpr std::uint8_t guard_line_level = 3;

std::vector<Bytes> recorded(const std::string& wanted) {
    std::vector<Bytes> all;
    std::ifstream lines(kept(last_release, "traffic.txt"));
    for (std::string kind, hex; lines >> kind >> hex;) {
        if (kind != wanted) continue;
        Bytes& bytes = all.emplace_back();
        for (std::size_t at = 0; at < hex.size(); at += 2)
            bytes.push_back(static_cast<std::byte>(std::stoi(hex.substr(at, 2), nullptr, 16)));
    }
    REQUIRE_FALSE(all.empty());
    return all;
}

std::string as_text(const Bytes& bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

Bytes beat_again(std::span<const std::byte> bytes) {
    const auto keys = wire::parse_keys(as_text(recorded("keys").front()), wire::cluster_tag("lab"));
    Beat beat;
    REQUIRE(wire::decode(bytes, keys.value(), beat).has_value());
    Bytes again(wire::beat_bytes_max);
    again.resize(wire::encode(beat, *keys, again));
    return again;
}

Bytes body_again(const bus::Message& heard, const bus::Route& route) {
    if (heard.kind == bus::Kind::request)
        return agreement::encode(agreement::decode_request(heard.body).value());
    if (heard.kind == bus::Kind::reply)
        return agreement::encode(agreement::decode_answer(heard.body).value());
    if (heard.kind == bus::Kind::sight) {
        if (const auto version = wire::decode_release(heard.body))
            return wire::encode_release(*version);
        if (const auto text = wire::decode_history_message(heard.body))
            return wire::encode_history_message(*text);
        if (const auto text = wire::HealthReportReader().take(heard.body))
            return wire::encode_health_report(*text).at(0);
        if (const auto request = wire::decode_probe_request(heard.body))
            return wire::encode_probe_request(*request);
        if (const auto report = wire::decode_state_disk_report(heard.body))
            return wire::encode(*report);
        return wire::encode(wire::decode_fence_device_report(heard.body).value());
    }
    if (heard.kind == bus::Kind::guests) {
        if (const auto news = wire::decode_disk_report(heard.body))
            return wire::encode(*news).at(0);
        return wire::encode(wire::decode_hypervisor_report(heard.body).value()).at(0);
    }
    const ledger::Message message =
        wire::decode(heard.body, wire::LedgerRoute{route.sender, route.receiver}).value();
    Bytes again(wire::body_bytes(message));
    wire::encode(message, again);
    return again;
}

}  // namespace

TEST_CASE("compat traffic: heartbeats and disk slots") {
    for (const Bytes& bytes : recorded("beat")) CHECK(beat_again(bytes) == bytes);
    std::size_t slots = 0;
    for (Bytes bytes : recorded("slot")) {
        bytes.resize(wire::disk_block_bytes);
        const auto slot = wire::decode_disk_slot(wire::DiskBlock(bytes));
        if (!slot) continue;  // a poison pill
        wire::DiskSlotWriter writer;
        slot->each([&](std::span<const std::byte> beat) { writer.add(beat); });
        Bytes again(wire::disk_block_bytes);
        writer.finish(slot->owner(), slot->number(), wire::DiskBlockBytes(again));
        CHECK(again == bytes);
        ++slots;
    }
    CHECK(slots > 0);
}

TEST_CASE("compat traffic: the bus") {
    for (const Bytes& bytes : recorded("bus")) {
        const bus::Route route{wire::cluster_tag("lab"), bus::sender_of(bytes),
                               bus::receiver_of(bytes)};
        const bus::Message heard = bus::decode(bytes, route).value();
        Bytes again = body_again(heard, route);
        const bus::Header header = bus::encode(route, heard.kind, again.size());
        again.insert(again.begin(), header.begin(), header.end());
        CHECK(again == bytes);
    }
}

TEST_CASE("compat traffic: the local lines") {
    for (const Bytes& bytes : recorded("to-guard"))
        CHECK(wire::encode(wire::decode_guard_order(bytes).value(), guard_line_level) == bytes);
    for (const Bytes& bytes : recorded("from-guard")) {
        const wire::GuardReport report = wire::decode_guard_report(bytes).value();
        // The guard writes at level 0 until it has heard from inquestd.
        CHECK(
            (wire::encode(report, guard_line_level) == bytes || wire::encode(report, 0) == bytes));
    }
    for (const Bytes& bytes : recorded("to-fenced"))
        CHECK(to_text(wire::parse_agent_job(as_text(bytes)).value()) == as_text(bytes));
    for (const Bytes& bytes : recorded("from-fenced"))
        CHECK(to_text(wire::parse_agent_report(as_text(bytes)).value()) == as_text(bytes));
    for (const Bytes& bytes : recorded("request"))
        CHECK(to_text(wire::parse_request(as_text(bytes)).value()) == as_text(bytes));
}

}  // namespace inquest::test::traffic_test

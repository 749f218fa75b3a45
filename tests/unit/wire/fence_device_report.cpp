// What members tell each other of fence devices, as bytes: only what encode() writes is taken.
#include "heartbeat/wire/bus/fence_device_report.hpp"

#include "heartbeat/core/cluster/fence_attempt.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstddef>
#include <string>

namespace inquest::wire::fence_device_report_test {
namespace {

using namespace std::chrono_literals;

FenceDeviceReport sight() {
    return {.device = std::string(fence_name_bytes_max, 'd'),
            .target = MemberId(3),
            .ready = true,
            .age = 2s,
            .held = 61s,
            .why = std::string(fence_why_bytes_max, 'w')};
}

}  // namespace

TEST_CASE("fence sight: there and back, at its longest") {
    const Bytes bytes = encode(sight());
    CHECK(bytes.size() <= 1184);
    CHECK(decode_fence_device_report(bytes) == sight());
}

TEST_CASE("fence sight: what is cut, longer or absurd is none") {
    const Bytes bytes = encode(sight());
    for (std::size_t length = 0; length < bytes.size(); ++length)
        CHECK_FALSE(decode_fence_device_report(std::span(bytes).first(length)).has_value());
    Bytes longer = bytes;
    longer.push_back(std::byte{0});
    CHECK_FALSE(decode_fence_device_report(longer).has_value());
    Bytes another = bytes;
    another[0] = std::byte{fence_device_report_version + 1};
    CHECK_FALSE(decode_fence_device_report(another).has_value());
    struct Row {
        const char* why;
        FenceDeviceReport sight;
    };
    Row rows[] = {{"of no device", sight()},
                  {"of no node", sight()},
                  {"of the future", sight()},
                  {"so for less than it is known", sight()}};
    rows[0].sight.device.clear();
    rows[1].sight.target = no_member_id;
    rows[2].sight.age = -1s;
    rows[3].sight.held = 1s;
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK_FALSE(decode_fence_device_report(encode(row.sight)).has_value());
    }
}

}  // namespace inquest::wire::fence_device_report_test

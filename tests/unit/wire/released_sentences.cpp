// A code arrives whatever its sentence says, and released programs get the sentences that they
// read.
#include "heartbeat/wire/bus/released_sentences.hpp"

#include "heartbeat/wire/bus/fence_device_report.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <doctest/doctest.h>

namespace inquest::wire::released_sentences_test {
namespace {

constexpr const char* reworded = "in other words";

}  // namespace

TEST_CASE("codes: rewording changes no power state") {
    for (std::size_t i = 0; i < word_count<PowerReply>(); ++i) {
        const auto power = static_cast<PowerReply>(i);
        const AgentReport report{.id = AgentJobId(1), .why = reworded, .power = power};
        CHECK(parse_agent_report(to_text(report)).value().power == power);
        const FenceDeviceReport probe{
            .device = "bmc", .target = MemberId(1), .why = reworded, .power = power};
        CHECK(decode_fence_device_report(encode(probe)).value().power == power);
    }
}

}  // namespace inquest::wire::released_sentences_test

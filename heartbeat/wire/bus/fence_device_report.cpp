#include "heartbeat/wire/bus/fence_device_report.hpp"

#include "heartbeat/core/cluster/fence_attempt.hpp"
#include "heartbeat/wire/bus/released_sentences.hpp"

namespace inquest::wire {
namespace {

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceDeviceReport>& report) {
    pack.text(report.device, fence_name_bytes_max);
    pack.number(report.target);
    pack.word(report.ready, 2);
    pack.length(report.age);
    pack.length(report.held);
    pack.text(report.why, fence_why_bytes_max);
}

}  // namespace

Bytes encode(const FenceDeviceReport& report) {
    Bytes bytes;
    Writer writer(bytes);
    writer.number(fence_device_report_version);
    FenceDeviceReport sent = report;
    sent.why = released_sentence(sent.power, sent.why);
    fields(writer, sent);
    return bytes;
}

std::optional<FenceDeviceReport> decode_fence_device_report(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t version = 0;
    reader.number(version);
    reader.must(version == fence_device_report_version);
    FenceDeviceReport report;
    fields(reader, report);
    reader.must(!report.device.empty() && report.target != no_member_id);
    reader.must(Duration::zero() <= report.age && report.age <= report.held);
    if (!reader.complete()) return std::nullopt;
    report.power = power_reply_of(report.why);
    return report;
}

}  // namespace inquest::wire

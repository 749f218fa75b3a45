#include "heartbeat/wire/bus/fence_device_report.hpp"

#include "heartbeat/core/cluster/fence_attempt.hpp"

namespace inquest::wire {
namespace {

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FenceDeviceReport>& sight) {
    pack.text(sight.device, fence_name_bytes_max);
    pack.number(sight.target);
    pack.word(sight.ready, 2);
    pack.length(sight.age);
    pack.length(sight.held);
    pack.text(sight.why, fence_why_bytes_max);
}

}  // namespace

Bytes encode(const FenceDeviceReport& sight) {
    Bytes bytes;
    Writer writer(bytes);
    writer.number(fence_device_report_version);
    fields(writer, sight);
    return bytes;
}

std::optional<FenceDeviceReport> decode_fence_device_report(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t version = 0;
    reader.number(version);
    reader.must(version == fence_device_report_version);
    FenceDeviceReport sight;
    fields(reader, sight);
    reader.must(!sight.device.empty() && sight.target != nobody);
    reader.must(Duration::zero() <= sight.age && sight.age <= sight.held);
    if (!reader.complete()) return std::nullopt;
    return sight;
}

}  // namespace inquest::wire

#include "heartbeat/wire/bus/state_disk_report.hpp"

#include "heartbeat/base/words.hpp"

namespace inquest::wire {
namespace {

constexpr std::uint8_t state_disk_tag = 3;
constexpr std::size_t state_disk_error_max = 200;

}  // namespace

Bytes encode(const StateDiskReport& report) {
    Bytes bytes;
    Writer writer(bytes);
    writer.number(state_disk_tag);
    writer.word(report.state, word_count<StateDisk>());
    writer.text(report.error.substr(0, state_disk_error_max), state_disk_error_max);
    return bytes;
}

std::optional<StateDiskReport> decode_state_disk_report(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t tag = 0;
    StateDiskReport report;
    reader.number(tag);
    reader.must(tag == state_disk_tag);
    reader.word(report.state, word_count<StateDisk>());
    reader.text(report.error, state_disk_error_max);
    return reader.complete() ? std::optional(report) : std::nullopt;
}

}  // namespace inquest::wire

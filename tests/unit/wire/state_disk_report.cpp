#include "heartbeat/wire/bus/state_disk_report.hpp"

#include "heartbeat/wire/bus/fence_device_report.hpp"
#include "heartbeat/wire/bus/release_note.hpp"

#include <doctest/doctest.h>

namespace inquest::wire::state_disk_report_test {

TEST_CASE("a report on a state disk is read back, and no other reader of its kind takes it") {
    const StateDiskReport report{StateDisk::failing, "Read-only file system"};
    const Bytes bytes = encode(report);
    CHECK((decode_state_disk_report(bytes) == report));
    CHECK_FALSE(decode_fence_device_report(bytes).has_value());
    CHECK_FALSE(decode_release(bytes).has_value());
    CHECK_FALSE(decode_state_disk_report(encode_release("0.3.0")).has_value());
    for (std::size_t length = 0; length < bytes.size(); ++length)
        CHECK_FALSE(decode_state_disk_report(std::span(bytes).first(length)).has_value());
    const auto cut = decode_state_disk_report(
        encode(StateDiskReport{StateDisk::failing, std::string(999, 'e')}));
    CHECK(cut.value_or(report).error.size() == 200);
}

}  // namespace inquest::wire::state_disk_report_test

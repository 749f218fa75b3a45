// Any bytes on the line between inquestd and inquest-guardd: what is understood means the same when
// it is written again.
#include "heartbeat/wire/local/guard_line.hpp"

#include "heartbeat/base/assert.hpp"

#include <cstddef>
#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace inquest::wire;
    const std::span<const std::byte> bytes(reinterpret_cast<const std::byte*>(data), size);
    if (const auto order = decode_guard_order(bytes)) {
        const auto again = decode_guard_order(encode(*order));
        INQUEST_ASSERT(again.has_value() && *again == *order);
    }
    if (const auto report = decode_guard_report(bytes)) {
        // Texts for people may come back shorter, and then stay as they are.
        const Bytes written = encode(*report);
        const auto again = decode_guard_report(written);
        INQUEST_ASSERT(again.has_value() && encode(*again) == written);
    }
    return 0;
}

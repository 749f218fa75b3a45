#include "heartbeat/wire/bus/probe_request.hpp"

namespace inquest::wire {
namespace {

constexpr std::uint8_t probe_request_tag = 16;
constexpr std::size_t probe_request_kinds = 2;

}  // namespace

Bytes encode_probe_request(ProbeRequest request) {
    Bytes bytes;
    Writer writer(bytes);
    writer.number(probe_request_tag);
    writer.word(request, probe_request_kinds);
    return bytes;
}

std::optional<ProbeRequest> decode_probe_request(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t tag = 0;
    ProbeRequest request{};
    reader.number(tag);
    reader.must(tag == probe_request_tag);
    reader.word(request, probe_request_kinds);
    return reader.complete() ? std::optional(request) : std::nullopt;
}

}  // namespace inquest::wire

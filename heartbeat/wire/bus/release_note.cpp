#include "heartbeat/wire/bus/release_note.hpp"

#include <cstdint>

namespace inquest::wire {
namespace {

constexpr std::uint8_t release_note_tag = 2;
constexpr std::size_t release_text_max = 40;

}  // namespace

Bytes encode_release(const std::string& version) {
    Bytes bytes;
    Writer writer(bytes);
    writer.number(release_note_tag);
    writer.text(version, release_text_max);
    return bytes;
}

std::optional<std::string> decode_release(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t tag = 0;
    std::string version;
    reader.number(tag);
    reader.must(tag == release_note_tag);
    reader.text(version, release_text_max);
    return reader.complete() ? std::optional(version) : std::nullopt;
}

}  // namespace inquest::wire

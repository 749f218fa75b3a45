#include "heartbeat/wire/bus/health_report.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <utility>

namespace inquest::wire {
namespace {

constexpr std::uint8_t health_report_tag = 32;

}  // namespace

std::vector<Bytes> encode_health_report(const std::string& text) {
    std::vector<Bytes> bodies((text.size() + health_piece_bytes - 1) / health_piece_bytes);
    const std::uint64_t whole = inquest::digest_of(text);
    for (std::size_t index = 0; index < bodies.size(); ++index) {
        Writer writer(bodies[index]);
        writer.number(health_report_tag);
        writer.number(whole);
        writer.number(static_cast<std::uint8_t>(index));
        writer.number(static_cast<std::uint8_t>(bodies.size()));
        writer.long_text(text.substr(index * health_piece_bytes, health_piece_bytes),
                         health_piece_bytes);
    }
    return bodies;
}

std::optional<std::string> HealthReportReader::take(std::span<const std::byte> body) {
    Reader reader(body);
    std::uint8_t tag = 0, index = 0, count = 0;
    std::uint64_t whole = 0;
    std::string piece;
    reader.number(tag);
    reader.number(whole);
    reader.number(index);
    reader.number(count);
    reader.must(tag == health_report_tag && index < count && count <= health_pieces_max);
    reader.long_text(piece, health_piece_bytes);
    if (!reader.complete()) return std::nullopt;
    if (std::exchange(digest_, whole) != whole) pieces_.clear();
    pieces_[index] = std::move(piece);
    if (pieces_.size() < count) return std::nullopt;
    std::string text;
    for (const auto& [place, one] : std::exchange(pieces_, {})) text += one;
    return text;
}

}  // namespace inquest::wire

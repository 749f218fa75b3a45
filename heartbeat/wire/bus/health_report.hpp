// A member's health report on the bus. It is a text, in pieces that each fit one datagram:
//
//   a body of the kind `sight`: 32, the report's digest, the piece's index, the count of pieces,
//   and the piece. Releases up to 0.4 ignore it.
//
// A lost piece is not sent again, because the next report follows within seconds.
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace inquest::wire {

inline constexpr std::size_t health_piece_bytes = 1100;
inline constexpr std::size_t health_pieces_max = 16;
inline constexpr std::size_t health_report_bytes_max = health_piece_bytes * health_pieces_max;

/// Pre: the text has 1 to health_report_bytes_max bytes.
std::vector<Bytes> encode_health_report(const std::string& text);

/// Collects the pieces of one sender.
class HealthReportReader {
 public:
    /// Returns the report that this body completes. It ignores all other bytes.
    std::optional<std::string> take(std::span<const std::byte> body);

 private:
    std::uint64_t digest_ = 0;
    std::map<std::uint8_t, std::string> pieces_;
};

}  // namespace inquest::wire

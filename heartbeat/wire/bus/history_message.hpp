// A message of heartbeat/incidents/history_exchange.hpp on the bus: a tag, and then its text.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace inquest::wire {

/// No other message of the kind `sight` begins with it.
inline constexpr std::byte history_message_tag{'H'};

inline std::vector<std::byte> encode_history_message(const std::string& text) {
    std::vector<std::byte> bytes{history_message_tag};
    for (const char letter : text) bytes.push_back(static_cast<std::byte>(letter));
    return bytes;
}

inline std::optional<std::string> decode_history_message(std::span<const std::byte> bytes) {
    if (bytes.empty() || bytes.front() != history_message_tag) return std::nullopt;
    std::string text;
    for (const std::byte byte : bytes.subspan(1)) text += static_cast<char>(byte);
    return text;
}

}  // namespace inquest::wire

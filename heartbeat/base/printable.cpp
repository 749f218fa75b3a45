#include "heartbeat/base/printable.hpp"

#include <algorithm>

namespace inquest {

std::size_t character_bytes(std::string_view text) {
    const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
    const unsigned char first = byte(0);
    const std::size_t bytes = first < 0x80   ? 1
                              : first < 0xc2 ? 0
                              : first < 0xe0 ? 2
                              : first < 0xf0 ? 3
                              : first < 0xf5 ? 4
                                             : 0;
    if (bytes == 0 || bytes > text.size()) return 0;
    for (std::size_t i = 1; i < bytes; ++i) {
        if ((byte(i) & 0xc0) != 0x80) return 0;
    }
    return bytes;
}

bool is_control_character(std::string_view character) {
    const auto first = static_cast<unsigned char>(character[0]);
    if (character.size() == 1) return first < 0x20 || first == 0x7f;
    return first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0;
}

std::string escape_controls(std::string_view text, std::string_view kept) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string escaped;
    escaped.reserve(text.size());
    while (!text.empty()) {
        const std::size_t bytes = character_bytes(text);
        const std::string_view character = text.substr(0, std::max<std::size_t>(bytes, 1));
        const auto code = static_cast<unsigned char>(character.back());
        if (bytes == 0)
            escaped += "\\ufffd";
        else if (is_control_character(character) && kept.find(character) == std::string_view::npos)
            escaped += {'\\', 'u', '0', '0', digits[code / 16], digits[code % 16]};
        else
            escaped += character;
        text.remove_prefix(character.size());
    }
    return escaped;
}

}  // namespace inquest

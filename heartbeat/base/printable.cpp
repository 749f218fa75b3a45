#include "heartbeat/base/printable.hpp"

#include <boost/locale/utf.hpp>

#include <algorithm>

namespace inquest {

std::size_t character_bytes(std::string_view text) {
    namespace utf = boost::locale::utf;
    auto next = text.begin();
    const utf::code_point code = utf::utf_traits<char>::decode(next, text.end());
    return utf::is_valid_codepoint(code) ? static_cast<std::size_t>(next - text.begin()) : 0;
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

std::string mask_controls(std::string_view text) {
    std::string masked;
    while (!text.empty()) {
        const std::size_t bytes = character_bytes(text);
        const std::string_view character = text.substr(0, std::max<std::size_t>(bytes, 1));
        masked += bytes == 0 || is_control_character(character) ? std::string_view("?") : character;
        text.remove_prefix(character.size());
    }
    return masked;
}

}  // namespace inquest

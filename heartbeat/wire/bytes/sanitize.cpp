#include "heartbeat/wire/bytes/sanitize.hpp"

#include "heartbeat/base/printable.hpp"

#include <algorithm>

namespace inquest::wire {

std::string sanitize(std::string_view text, std::size_t bytes_max) {
    using namespace std::string_view_literals;
    std::string line;
    while (!text.empty()) {
        const std::size_t bytes = character_bytes(text);
        std::string_view character = bytes == 0 ? "\ufffd"sv : text.substr(0, bytes);
        if (is_control_character(character)) character = "  "sv.substr(0, bytes);
        if (line.size() + character.size() > bytes_max) break;
        line += character;
        text.remove_prefix(std::max<std::size_t>(bytes, 1));
    }
    return line;
}

}  // namespace inquest::wire

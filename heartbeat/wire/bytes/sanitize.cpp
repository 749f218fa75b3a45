#include "heartbeat/wire/bytes/sanitize.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace inquest::wire {

std::string sanitize(std::string_view text, std::size_t bytes_max) {
    // This first cut may split a character, which the second one then removes.
    constexpr std::size_t longest_letter = 4;
    std::string line(text.substr(0, bytes_max + longest_letter));
    for (char& letter : line) {
        const auto byte = static_cast<unsigned char>(letter);
        if (byte < 0x20 || byte == 0x7f) letter = ' ';
    }
    const bool plain =
        std::all_of(line.begin(), line.end(), [](char letter) { return (letter & 0x80) == 0; });
    if (!plain) {
        // The JSON writer replaces invalid UTF-8.
        using Json = nlohmann::json;
        const std::string quoted = Json(line).dump(-1, ' ', false, Json::error_handler_t::replace);
        line = Json::parse(quoted).get<std::string>();
        // U+0080 to U+009F are control characters too.
        for (std::size_t at = 0; (at = line.find('\xc2', at)) != std::string::npos; ++at) {
            if (static_cast<unsigned char>(line[at + 1]) < 0xa0) line.replace(at, 2, "  ");
        }
    }
    if (line.size() <= bytes_max) return line;
    std::size_t end = bytes_max;
    const auto within = [&](std::size_t at) { return (line[at] & 0xc0) == 0x80; };
    while (end > 0 && within(end)) --end;
    line.resize(end);
    return line;
}

}  // namespace inquest::wire

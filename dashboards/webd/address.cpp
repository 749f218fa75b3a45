#include "dashboards/webd/address.hpp"

#include "heartbeat/base/numbers.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace inquest::web {

Target split_target(std::string_view target) {
    const std::size_t mark = target.find('?');
    if (mark == std::string_view::npos) return {target, {}};
    return {target.substr(0, mark), target.substr(mark + 1)};
}

std::optional<std::string> decoded(std::string_view text) {
    std::string plain;
    while (!text.empty()) {
        unsigned char byte = static_cast<unsigned char>(text.front());
        if (byte == '%') {
            if (text.size() < 3) return std::nullopt;
            const auto escaped = parse_number<unsigned char>(text.substr(1, 2), 16);
            if (!escaped) return std::nullopt;
            byte = *escaped;
            text.remove_prefix(2);
        }
        if (byte < 0x20 || byte == 0x7f) return std::nullopt;
        plain += static_cast<char>(byte);
        text.remove_prefix(1);
    }
    return plain;
}

std::optional<std::optional<Duration>> seconds_of(std::string_view query, std::string_view name) {
    while (!query.empty()) {
        const std::string_view field = query.substr(0, query.find('&'));
        query.remove_prefix(std::min(field.size() + 1, query.size()));
        if (field.substr(0, field.find('=')) != name) continue;
        const std::string_view value = field.substr(std::min(name.size() + 1, field.size()));
        const auto seconds = parse_number<std::uint32_t>(value);  // its nanoseconds fit a Duration
        if (!seconds) return std::nullopt;
        return std::chrono::seconds(*seconds);
    }
    return std::optional<Duration>();
}

}  // namespace inquest::web

// Reads numbers from text. Neither function accepts a leading blank or plus sign.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace inquest {

/// Returns nothing unless all of `text` is one number that fits the type.
template <typename Number>
std::optional<Number> parse_number(std::string_view text, int base = 10) {
    Number number{};
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number, base);
    return read.ec == std::errc() && read.ptr == end ? std::optional(number) : std::nullopt;
}

/// Ignores what follows the number, such as a unit. `base`: none for floating-point types.
template <typename Number, typename... Base>
std::optional<Number> leading_number(std::string_view text, Base... base) {
    Number number{};
    const auto read = std::from_chars(text.data(), text.data() + text.size(), number, base...);
    return read.ec == std::errc() ? std::optional(number) : std::nullopt;
}

}  // namespace inquest

// Undoes what editors, terminals and mail programs add to a text.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace inquest {

inline std::string_view without_byte_order_mark(std::string_view text) {
    constexpr std::string_view mark = "\xEF\xBB\xBF";
    while (text.starts_with(mark)) text.remove_prefix(mark.size());
    return text;
}

/// Windows PowerShell's `>` writes UTF-16. Without a mark, it shows by every other byte being zero.
inline bool is_utf16(std::string_view text) {
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) return true;
    const auto is_ascii_unit = [&](unsigned at) { return (text[at] == 0) != (text[at + 1] == 0); };
    return text.size() >= 4 && is_ascii_unit(0) && is_ascii_unit(2);
}

/// Keeps the visible ASCII characters except quotes and a mail's `>`, which also decodes UTF-16.
/// Only for a text whose checksum shows if more than layout was dropped.
inline std::string without_layout(std::string_view text) {
    std::string kept;
    kept.reserve(text.size());  // so that a secret is never reallocated
    for (const char letter : text) {
        const bool is_quote = letter == '"' || letter == '\'' || letter == '`' || letter == '>';
        if (letter > ' ' && letter <= '~' && !is_quote) kept += letter;
    }
    return kept;
}

/// Splits `name=value` or `name = value`. In `name= value` the space belongs to the value, since a
/// password may begin with one. Without `=` both parts are empty.
inline std::pair<std::string_view, std::string_view> split_assignment(std::string_view line) {
    const auto equals = line.find('=');
    if (equals == std::string_view::npos) return {};
    std::string_view name = line.substr(0, equals);
    name = name.substr(0, name.find_last_not_of(" \t") + 1);
    std::string_view value = line.substr(equals + 1);
    if (name.size() < equals)
        value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
    return {name, value};
}

}  // namespace inquest

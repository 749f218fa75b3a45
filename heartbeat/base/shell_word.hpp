// Quotes a name for a command that a message suggests.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace inquest {

/// `text` as one argument of a POSIX shell; unchanged where the shell needs no quotes.
inline std::string shell_word(std::string_view text) {
    const auto is_plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view("-_.:+@%=,/").find(c) != std::string_view::npos;
    };
    if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
    std::string quoted = "'";
    for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return quoted + "'";
}

/// A VM's name in a command, with the operands and the options that follow it. A name that would be
/// read as an option comes after `--`, and so after the options.
inline std::string shell_name(std::string_view name, const std::string& operands = "",
                              const std::string& options = "") {
    const std::string words = shell_word(name) + (operands.empty() ? "" : " " + operands);
    if (options.empty()) return name.starts_with('-') ? "-- " + words : words;
    return name.starts_with('-') ? options + " -- " + words : words + " " + options;
}

}  // namespace inquest

// An enum that people type or read has one table: its word() function, a switch that the compiler
// checks for completeness and that returns "?" for any other value. Readers, codecs and command
// lines derive what they need from it here. The enumerators count up from 0.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace inquest {

template <typename Enum>
constexpr std::size_t word_count() {
    std::size_t count = 0;
    while (word(static_cast<Enum>(count)) != "?") ++count;
    return count;
}

template <typename Enum>
std::vector<Enum> values_of() {
    std::vector<Enum> values(word_count<Enum>());
    for (std::size_t i = 0; i < values.size(); ++i) values[i] = static_cast<Enum>(i);
    return values;
}

template <typename Enum, typename Text = std::string_view>
std::vector<Text> words_of() {
    std::vector<Text> words;
    for (const Enum value : values_of<Enum>()) words.emplace_back(word(value));
    return words;
}

template <typename Enum>
constexpr std::optional<Enum> from_word(std::string_view text) {
    for (std::size_t i = 0, count = word_count<Enum>(); i < count; ++i) {
        if (word(static_cast<Enum>(i)) == text) return static_cast<Enum>(i);
    }
    return std::nullopt;
}

}  // namespace inquest

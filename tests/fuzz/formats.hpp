// For a target with several formats: the first line of an input names the format of the rest.
#pragma once

#include "heartbeat/base/assert.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace inquest::fuzz {

using Input = std::string_view;

struct Format {
    std::string_view name;
    void (*check)(Input);
};

/// The parts before and after the first `separator`.
inline std::pair<Input, Input> split(Input input, char separator) {
    const Input first = input.substr(0, input.find(separator));
    return {first, input.substr(std::min(first.size() + 1, input.size()))};
}

inline std::span<const std::byte> bytes_of(Input input) { return std::as_bytes(std::span(input)); }

/// A mutated name still selects a format, so that every execution reaches a parser.
inline int check_format(std::span<const Format> formats, const std::uint8_t* data,
                        std::size_t size) {
    const auto [name, input] = split({reinterpret_cast<const char*>(data), size}, '\n');
    auto format = std::ranges::find(formats, name, &Format::name);
    if (format == formats.end())
        format =
            formats.begin() + std::accumulate(data, data + name.size(), 0L) % std::ssize(formats);
    format->check(input);
    return 0;
}

/// A complaint has a cause and a remedy, and its line exists.
template <typename Complaint>
void check_complaint(const Complaint& complaint, Input input) {
    INQUEST_ASSERT(!complaint.what.empty() && !complaint.remedy.empty());
    INQUEST_ASSERT(complaint.line >= 0 && complaint.line <= std::ranges::count(input, '\n') + 1);
}

template <typename Complaints>
void check_complaints(const Complaints& complaints, Input input) {
    INQUEST_ASSERT(!complaints.empty());
    for (const auto& complaint : complaints) check_complaint(complaint, input);
}

inline bool has_control(Input text) {
    return std::ranges::any_of(text, [](unsigned char byte) { return byte < ' ' || byte == 0x7f; });
}

inline std::string with_crlf(Input text) {
    std::string saved;
    for (const char letter : text) {
        if (letter == '\n' && !saved.ends_with('\r')) saved += '\r';
        saved += letter;
    }
    return saved;
}

}  // namespace inquest::fuzz

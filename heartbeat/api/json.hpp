// Turns any described type (fields.hpp) into JSON, and back.
#pragma once

#include "heartbeat/api/fields.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::api {

/// The reader cuts a longer text. No name and no option of a VM is as long.
inline constexpr std::size_t reply_text_bytes_max = 4096;

using Visit = std::function<bool(Fields&)>;
std::string write_json(const Visit& visit);
bool read_json(std::string_view text, const Visit& visit);

/// On one line. Bytes that are no UTF-8 are replaced, since texts may come from other hosts.
template <typename T>
std::string to_json(const T& value) {
    // One description serves both directions, and the writer changes nothing.
    return write_json([&](Fields& fields) { return fields.visit(const_cast<T&>(value)); });
}

/// Nothing if `text` is no JSON of T's shape. Control characters in its texts become "?".
template <typename T>
std::optional<T> parse(std::string_view text) {
    T value{};
    if (!read_json(text, [&](Fields& fields) { return fields.visit(value); })) return std::nullopt;
    return value;
}

}  // namespace inquest::api

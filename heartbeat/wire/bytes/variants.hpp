// Messages that are one of several types.
//
// On a local socket the first byte names the type. For each type the author defines, in this
// namespace, `tag_of(const Type*)` and `fields(pack, value)` (packing.hpp). Each level of the
// format has its own range of tags, so the first byte also gives the level.
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <variant>

namespace inquest::wire {

inline constexpr std::uint8_t tags_per_level = 16;

/// Sets `variant` to the default value of that alternative. Ignores an index that is too large.
template <typename... Types>
void select_alternative(std::variant<Types...>& variant, std::size_t index) {
    [&]<std::size_t... Index>(std::index_sequence<Index...>) {
        ((Index == index ? static_cast<void>(variant.template emplace<Index>()) : void()), ...);
    }
    (std::index_sequence_for<Types...>());
}

template <typename Variant>
std::uint8_t first_byte_of(const Variant& message, std::uint8_t level) {
    const std::uint8_t tag = std::visit([](const auto& body) { return tag_of(&body); }, message);
    return static_cast<std::uint8_t>(tag + level * tags_per_level);
}

template <typename Variant>
Bytes encode_tagged(const Variant& message, std::uint8_t level = 0) {
    Bytes bytes;
    Writer writer(bytes, level);
    writer.number(first_byte_of(message, level));
    std::visit([&](const auto& body) { fields(writer, body); }, message);
    return bytes;
}

/// Returns nothing unless the bytes are exactly one message of that level.
template <typename Variant>
std::optional<Variant> decode_tagged(std::span<const std::byte> bytes, std::uint8_t level = 0) {
    Reader reader(bytes);
    reader.read_as(level);
    std::uint8_t first = 0;
    reader.number(first);
    Variant message;
    for (std::size_t index = 0; index < std::variant_size_v<Variant>; ++index) {
        select_alternative(message, index);
        if (first != first_byte_of(message, level)) continue;
        std::visit([&](auto& body) { fields(reader, body); }, message);
        if (reader.complete()) return message;
        break;
    }
    return std::nullopt;
}

}  // namespace inquest::wire

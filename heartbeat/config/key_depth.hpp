// toml++ limits the nesting of values, but recurses without limit over the parts of a dotted key.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace inquest::config {

/// Their product is the deepest tree, which must fit the small stacks of inquestd's threads.
inline constexpr int key_parts_max = 16;
inline constexpr std::size_t nested_values_max = 8;

/// The offset of the first dot that gives a key more than key_parts_max parts.
std::optional<std::size_t> find_deep_key(std::string_view toml);

}  // namespace inquest::config

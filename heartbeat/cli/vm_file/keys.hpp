// The keys of a table [vm.NAME]: the long options of `inquest vm guard`, and `state`.
#pragma once

#include <tl/expected.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace inquest::cli::vm_file {

struct Key {
    /// The order of a `list` matters, and that of a `set` does not.
    enum class Type : std::uint8_t { text, number, toggle, list, set };
    /// The value's one spelling, as precise as the ledger stores it; or the remedy.
    using Normalized = tl::expected<std::string, std::string>;

    const char* name;
    Type type;
    const char* default_value;  ///< normalized, or a word such as `none`
    Normalized (*normalize)(const std::string&);
    std::size_t items_max = 1;

    bool is_array() const { return type == Type::list || type == Type::set; }
};

/// In the order in which they are written.
std::span<const Key> all_keys();

}  // namespace inquest::cli::vm_file

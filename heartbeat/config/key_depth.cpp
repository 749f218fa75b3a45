#include "heartbeat/config/key_depth.hpp"

#include <string>

namespace inquest::config {
namespace {

/// The offset behind the string that begins at `at`, or one beyond the text if it is not closed.
std::size_t skip_toml_string(std::string_view toml, std::size_t at) {
    const char quote = toml[at];
    const bool is_multiline = toml.substr(at, 3) == std::string(3, quote);
    const std::string_view delimiter = toml.substr(at, is_multiline ? 3 : 1);
    for (at += delimiter.size(); at < toml.size(); ++at) {
        // A multi-line string may end in quotes of its own.
        if (toml.substr(at).starts_with(delimiter))
            return is_multiline ? toml.find_first_not_of(quote, at) : at + 1;
        if (quote == '"' && toml[at] == '\\') ++at;
    }
    return at;
}

}  // namespace

/// No value has more than one dot outside a string, so keys and values need not be told apart.
std::optional<std::size_t> find_deep_key(std::string_view toml) {
    int parts = 1;
    for (std::size_t at = 0; at < toml.size();) {
        const char letter = toml[at];
        if (letter == '.' && ++parts > key_parts_max) return at;
        if (letter == '\n' || letter == '=' || letter == ',') parts = 1;
        if (letter == '"' || letter == '\'')
            at = skip_toml_string(toml, at);
        else
            at = letter == '#' ? toml.find('\n', at) : at + 1;
    }
    return std::nullopt;
}

}  // namespace inquest::config

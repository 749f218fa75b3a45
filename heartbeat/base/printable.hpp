// The last step before text reaches a log or a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace inquest {

/// The length of the first UTF-8 character; 0 if it is broken. Pre: `text` is not empty.
std::size_t character_bytes(std::string_view text);

/// C0, DEL, and C1 (U+0080 to U+009F), which some terminals obey too.
bool is_control_character(std::string_view character);

/// Writes control characters as `\u001b`, which means the same in a string of JSON or TOML, and
/// broken bytes as `\ufffd`. The ASCII characters in `kept` stay.
std::string escape_controls(std::string_view text, std::string_view kept = "");

/// Writes control characters and broken bytes as `?`.
std::string mask_controls(std::string_view text);

}  // namespace inquest

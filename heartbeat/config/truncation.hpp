// Detects a copy of `inquest config show` that has lost its end, and completes it. Pure.
#pragma once

#include "heartbeat/config/document.hpp"

#include <tl/expected.hpp>

#include <string>
#include <string_view>

namespace inquest::config {

inline constexpr std::string_view begin_mark = "# BEGIN inquest configuration";
inline constexpr std::string_view end_mark = "# END inquest configuration";

/// The result of render() with both marks. Its first lines stay the first.
std::string with_marks(std::string rendered);

/// True if the text has the first mark and lacks the last.
bool is_truncated(std::string_view text);

/// The tree of a truncated text, with what it lacks taken from `agreed`. A value, device or path
/// that the cut may have shortened counts as lacking. Error: a fault before the cut.
tl::expected<Value, SyntaxError> completed_document(std::string_view text, std::string_view agreed);

}  // namespace inquest::config

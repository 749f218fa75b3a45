// What stands behind the host in a URL, taken apart without trust (RFC 3986).
#pragma once

#include "heartbeat/base/time.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace inquest::web {

struct Target {
    std::string_view path;
    std::string_view query;  ///< without its question mark
};

Target split_target(std::string_view target);

/// "%20" becomes a space; nothing where the text is broken or would hide a control character.
std::optional<std::string> decoded(std::string_view text);

/// The field `name` of a query as a length of time: an empty optional inside where it is not there,
/// nothing where it is no whole number of seconds.
std::optional<std::optional<Duration>> seconds_of(std::string_view query, std::string_view name);

}  // namespace inquest::web

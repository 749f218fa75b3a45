// How long ago something was, by what the daemon or a person wrote.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/base/wall/wall.hpp"

#include <tl/expected.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace inquest::cli {

/// From `earlier` to `later`, both as parse_wall reads them; nothing where one is
/// unreadable or they are in the wrong order.
std::optional<Duration> elapsed(std::string_view earlier, std::string_view later);

/// How far back `--since` asks to look: "10m", "-1h" or "30d", or a moment
/// before `now`. Else why not.
tl::expected<Duration, std::string> parse_since(std::string_view written, Wall now);

}  // namespace inquest::cli

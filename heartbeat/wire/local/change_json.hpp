// Converts a Change to JSON and back, for control.cpp. Private to this module.
#pragma once

#include "heartbeat/wire/local/change.hpp"

#include <nlohmann/json.hpp>
#include <tl/expected.hpp>

#include <string>

namespace inquest::wire {

nlohmann::json to_json(const Change& change);

/// The error names the first field that is missing, unknown or out of bounds, and what it must be.
tl::expected<Change, std::string> change_of(const nlohmann::json& json);

}  // namespace inquest::wire

// Joins the rows of `inquest doctor` and the cluster's list, in both directions. Pure.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/status.hpp"

#include <cstddef>
#include <string>

namespace inquest::cli {

/// Even with each byte escaped once more, the report fits a request.
inline constexpr std::size_t checked_bytes_max = 30'000;

/// Gives each fault its final code.
void complete_codes(api::Checks& checks, const api::Status& status);

/// The faults that no rule of heartbeat/health sees. If they are too many, advice is dropped first.
api::HostReport checked_report(const api::Checks& checks, const std::string& node);

/// A row that follows from a missing node or a dead path names that item as its remedy.
void point_to_causes(api::Checks& checks, const api::Health& list);

}  // namespace inquest::cli

// Turns the faults that the probes of `inquest doctor` have found into findings. Pure.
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

}  // namespace inquest::cli

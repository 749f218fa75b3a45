// Copies of the local definitions that a start has replaced with the agreed one.
#pragma once

#include "heartbeat/base/error.hpp"

#include <cstddef>
#include <ctime>
#include <filesystem>
#include <optional>
#include <string>

namespace inquest::vmguard {

/// Of one VM.
inline constexpr std::size_t replaced_definitions_max = 20;

/// Writes `STEM.SECONDS.xml`, and removes that VM's oldest copies. A start that keeps failing saves
/// the same text only once.
std::optional<Error> save_replaced_definition(const std::filesystem::path& folder,
                                              const std::string& stem, const std::string& xml,
                                              std::time_t now);

}  // namespace inquest::vmguard

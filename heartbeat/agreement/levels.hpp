// Recognises entries and snapshots of a level that this program cannot read
// (core/settings/level.hpp).
//
// The caller must keep such an entry out of the log: an acknowledgement would claim that this voter
// heeds it. Only a downgraded program finds one in its own log.
#pragma once

#include "heartbeat/ledger/message.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>

namespace inquest::agreement {

/// The release that it takes to read this. Nothing: this program reads it.
std::optional<std::string> version_needed(std::span<const std::byte> entry);
std::optional<std::string> version_needed(const ledger::Message& message);

}  // namespace inquest::agreement

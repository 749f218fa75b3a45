// The lines of `inquest doctor` that compare [netconsole] in node.toml with the kernel and
// inquestd.
#pragma once

#include "heartbeat/api/check.hpp"

#include <filesystem>

namespace inquest::cli {

/// It warns only where node.toml asks for a target that is possible and missing.
void add_panic_check(const std::filesystem::path& etc, api::Checks& checks);

/// Adds a line if node.toml has [netconsole], and the daemon's checks show that it does not listen.
void add_listener_check(const std::filesystem::path& etc, api::Checks& checks);

}  // namespace inquest::cli

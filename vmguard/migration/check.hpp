// Finds how live migration is set up here, and tests it. Changes nothing.
#pragma once

#include <nlohmann/json.hpp>

#include <filesystem>
#include <string>

namespace inquest::vmguard::migration {

/// `peers`: the nodes to connect to, with commas between them, or `*`. The result has:
///   setup    "managed", "own" or "none"
///   own      what the administrator has set up
///   guard    whether a guard that can tunnel has started
///   problem  of a managed setup, with `remedy`; absent if there is none
///   peers    a list of {node, error, failed_paths: [{path, error}]}; a peer has an error only if
///            no path leads to it
nlohmann::json check(const std::filesystem::path& etc, const std::filesystem::path& run,
                     const std::string& peers);

}  // namespace inquest::vmguard::migration

// This node's settings for live migration on libvirt.
#pragma once

#include "heartbeat/config/complaint.hpp"
#include "heartbeat/config/document.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::config {

/// The `uri` of the table [migration]. `root` is node.toml.
std::optional<std::string> read_migration(const Value& root, Complaints& complaints);
/// The same for the node.toml of a folder.
std::optional<std::string> migration_uri(const std::filesystem::path& folder);

/// Exists beside node.toml while Inquest manages libvirt's certificates.
inline constexpr const char* managed_tls_file = "migration-tls";
bool has_managed_tls(const std::filesystem::path& folder);

}  // namespace inquest::config

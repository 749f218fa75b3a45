// The table [proxmox] of node.toml. The guard reads it when it needs it, so changes apply at once.
#pragma once

#include "heartbeat/config/complaint.hpp"
#include "heartbeat/config/document.hpp"
#include "heartbeat/config/host_config.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::config {

struct ProxmoxTable {
    ProxmoxConfig without_quorum;
    std::optional<bool> guard_by_tag;  ///< nothing: the key is missing
};

/// `root` is node.toml.
ProxmoxTable read_proxmox_table(const Value& root, Complaints& complaints);

/// The same for the node.toml of a folder. A file that cannot be read gives the defaults.
ProxmoxTable proxmox_table_of(const std::filesystem::path& folder);

/// Adds `guard_by_tag = true` to a text of node.toml that lacks the key.
std::string with_guard_by_tag(const std::string& node_toml);

}  // namespace inquest::config

// Restores a cluster.toml or cluster.keys with which a member cannot start.
//
// A missing cluster.toml stays missing: `inquest reset-node` deletes it first, to keep inquestd
// off.
#pragma once

#include <filesystem>

namespace inquest::daemon {

/// Does nothing unless the ledger is sound and belongs to the node that node.toml names. Logs each
/// file that it writes. Pre: `state` belongs to this machine.
void restore_host_files(const std::filesystem::path& etc, const std::filesystem::path& state);

}  // namespace inquest::daemon

// Decides how `qm migrate` is called, so that it takes a path that works. Pure.
//
// qm sends everything to one address of the target. With a migration network it first asks the
// target for that address, by ssh to the node's own address (PVE::SSHInfo::get_ssh_info). So no
// option of qm helps while the node's own address is dead.
#pragma once

#include "heartbeat/wire/local/migration_path.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <string>
#include <vector>

namespace inquest::proxmox {

struct MigrateCall {
    std::string path;  ///< empty: Proxmox's own network, which is no path of Inquest
    std::vector<std::string> words;
    bool is_broken = false;  ///< no better path is left
};

/// The calls to try until one reaches the target; none if the settings exclude every path.
/// `target` is spelt as Proxmox VE does.
std::vector<MigrateCall> migrate_calls(const Survey& cluster, const std::string& id,
                                       const std::string& target,
                                       const wire::MigrationPaths& paths);

/// The reason of a migration whose calls have all failed to reach the target.
std::string why_unreachable(const wire::MigrationPaths& paths, const std::string& target);

/// True if that path is broken, and a migration could take another that is not.
bool has_failed_alone(const wire::MigrationPaths& paths, const std::string& name);

}  // namespace inquest::proxmox

// These functions find the task of Proxmox VE that has called the hook script.
#pragma once

#include "vmguard/proxmox/config/task_record.hpp"

#include <string>

namespace inquest::hook {

/// The start has `--migratedfrom`, so the VM's file lies on another node.
bool is_from_other_node();
bool is_incoming_migration();
bool is_backup(const std::string& id);
/// Tells the calling backup from every other one. Empty: no backup calls.
std::string backup_name();
/// Such as `vzreboot`. Empty: no task calls.
std::string calling_task_type();

proxmox::TaskRecord starting_task(const std::string& id);
proxmox::TaskRecord stopping_task(const std::string& id);

/// True for the Bulk Shutdown of a node or of the datacenter.
bool is_bulk_shutdown();

}  // namespace inquest::hook

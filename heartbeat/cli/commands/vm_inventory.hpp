// Finds the VMs of a VM file: in the ledger, in /etc/pve, or at this node's hypervisor.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/vm_file/cluster.hpp"
#include "heartbeat/config/complaint.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

class VmInventory {
 public:
    /// Catches up with the ledger first. `what` begins a refusal.
    static Or<VmInventory> read(const Command& command, const std::string& what);

    /// Locates the VMs that are not guarded, and complains of those that cannot be. On Proxmox VE
    /// it replaces names by IDs.
    Or<config::Complaints> locate(const Command& command, vm_file::Vms& declared);

    const vm_file::Cluster& cluster() const { return cluster_; }
    const api::Vms& reply() const { return reply_; }

 private:
    vm_file::Values ids_of(const std::string& name) const;
    config::Complaints resolve_ids(vm_file::Vms& declared) const;
    std::string node_to_ask(const std::string& name) const;
    std::optional<config::Complaint> obstacle(const Command& command, const vm_file::Vm& vm,
                                              const Json& found) const;

    api::Vms reply_;
    vm_file::Cluster cluster_;
    std::optional<proxmox::Survey> proxmox_;
};

}  // namespace inquest::cli

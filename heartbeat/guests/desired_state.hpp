// Derives the guard's desired state from the ledger, and ledger entries from the guard's reports.
//
//   the agreed VMs, this boot, its lease ──> DesiredState
//   GuardStatus, the agreed VMs ──> VmReleased, VmFailed, VmMoveFailed, VmHandover
//   GuardStatus, Preflight ──> HypervisorStatus
//
// Pure and level-triggered: each DesiredState is complete, and the caller proposes an entry again
// until the ledger shows it.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::guests {

/// This boot of this node.
struct ThisBoot {
    MemberId self;
    Incarnation incarnation;
    std::uint32_t boot_tag = 0;
};

/// Caches the digest of each VM's definition and probe addresses, so that each is hashed once.
class DefinitionDigests {
 public:
    std::uint64_t of(const GuardedVm& vm);

 private:
    struct Known {
        VmDefinition definition;
        std::vector<std::string> probes;
        std::uint64_t digest = 0;
    };
    std::map<VmUuid, Known> known_;
};

/// The VM if this boot owns it under that epoch; otherwise nullptr.
const GuardedVm* owned_here(const GuardedVms& vms, const VmUuid& uuid, std::uint64_t epoch,
                            const ThisBoot& here);

/// What this boot of the node must do with the VM.
wire::VmGoal goal_of(const ClusterState& state, const GuardedVm& vm, const ThisBoot& here);

/// What the guard does with the VM when the lease ends.
wire::WhenIsolated when_isolated(const ClusterState& state, const GuardedVm& vm);

/// The caller fills in the lease, the acknowledged failures, the other nodes' disk reports and the
/// paths for migrations.
wire::DesiredState desired_state_of(const ClusterState& state, const ThisBoot& here,
                                    DefinitionDigests& digests, const placement::Hosts& hosts = {});

/// This node's input to placement. `preflight`: the newest of any age, or null.
placement::HypervisorStatus hypervisor_status(const ClusterState& state, MemberId self,
                                              const std::optional<wire::GuardStatus>& guard_status,
                                              const wire::Preflight* preflight, bool leased);

/// True if VMs run here, and all of them may keep running without a lease.
bool all_outlive_lease(const ClusterState& state, const wire::GuardStatus& guard_status,
                       const ThisBoot& here);

/// The release that this report implies, if the ledger still has this boot's ownership.
std::optional<VmReleased> release_of(const GuardedVms& vms, const wire::VmStatus& seen,
                                     const ThisBoot& here);
/// The failed move that this report implies; nullopt if the ledger already shows it.
std::optional<VmMoveFailed> failed_move_of(const GuardedVms& vms, const wire::MoveEnd& end,
                                           const ThisBoot& here);
/// The entry for a failed start or an unexpected stop; nullopt if it is already committed.
std::optional<VmFailed> failure_of(const GuardedVms& vms, const wire::VmFailureReport& failure,
                                   const ThisBoot& here);

/// Nothing if the state has that step already, or would refuse it.
std::optional<VmHandover> handover_of(const ClusterState& state, const wire::HandoverReport& report,
                                      const ThisBoot& here);

}  // namespace inquest::guests

// Derives the guard's desired state from the ledger, and ledger entries from the guard's reports.
//
//   the agreed VMs, this boot, its lease ──> DesiredState
//   GuardStatus, the agreed VMs ──> VmReleased, VmFailed, VmMoveFailed
//   GuardStatus, Fitness ──> HypervisorSeen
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

/// The digests of all that VMs are started from, so that no text is read twice.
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

/// What a VM is to this boot.
wire::VmPart part_of(const ClusterState& state, const GuardedVm& vm, const ThisBoot& here);

/// What becomes of it on this node when the lease ends.
wire::WhenIsolated when_isolated(const ClusterState& state, const GuardedVm& vm);

/// The caller fills in the lease, the acknowledged failures and the other nodes' disk reports.
wire::DesiredState desired_state_of(const ClusterState& state, const ThisBoot& here,
                                    DefinitionDigests& digests, const placement::Hosts& hosts = {});

/// What placement is to know of this node. `fitness`: the newest of any age, or null.
placement::HypervisorSeen hypervisor_seen(const ClusterState& state, MemberId self,
                                          const std::optional<wire::GuardStatus>& presence,
                                          const wire::Fitness* fitness, std::uint8_t guard_level,
                                          bool leased);

/// True if VMs run here, and all of them may keep running without a lease.
bool all_outlive_lease(const ClusterState& state, const wire::GuardStatus& presence,
                       const ThisBoot& here);

/// The release that this report implies, if the ledger still has this boot's ownership.
std::optional<VmReleased> release_of(const GuardedVms& vms, const wire::VmStatus& seen,
                                     const ThisBoot& here);
/// The move that has failed by this report; nothing where the ledger knows that already.
std::optional<VmMoveFailed> failed_move_of(const GuardedVms& vms, const wire::MoveEnd& end,
                                           const ThisBoot& here);
/// A guard of release 0.3 never receives a move that must not restart its VM, and reports no end of
/// it. The daemon reports these ends in its place, once the VM runs undisturbed.
std::vector<wire::MoveEnd> move_ends_of_old_guard(const GuardedVms& vms,
                                                  const wire::GuardStatus& presence);
/// The same for a failed start or an unexpected end; nothing if it is committed already.
std::optional<VmFailed> failure_of(const GuardedVms& vms, const wire::VmFailureReport& failure,
                                   const ThisBoot& here);

}  // namespace inquest::guests

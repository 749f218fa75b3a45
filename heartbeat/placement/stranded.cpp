#include "heartbeat/placement/stranded.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/plans.hpp"

#include <algorithm>

namespace inquest::placement {

/// No guest can migrate from here. So one that may still serve keeps the host on.
bool is_stranded(const ClusterState& state, MemberId self, const HypervisorStatus& seen) {
    bool is_one_lost = false;
    for (const GuardedVm* vm : vms_of(state, self)) {
        if (vm->target_role != TargetRole::running) continue;
        const auto has = [&](Finding::Kind kind) {
            return std::ranges::any_of(seen.findings, [&](const Finding& finding) {
                return finding.kind == kind && std::ranges::count(finding.vms, vm->uuid) > 0;
            });
        };
        // Without the ledger it cannot even release a VM that has not begun.
        const bool is_lost =
            on_storage_loss(state, *vm) == OnStorageLoss::recover &&
            (has(Finding::Kind::storage_failed) || has(Finding::Kind::storage_hung) ||
             has(Finding::Kind::storage_unreadable));
        if (!is_lost && std::ranges::count(seen.running, vm->uuid) == 0) continue;
        const bool is_cut_off = on_network_loss(state, *vm) == OnNetworkLoss::recover &&
                                has(Finding::Kind::unreachable);
        if (!is_lost && !is_cut_off) return false;
        is_one_lost = is_one_lost || is_lost;
    }
    return is_one_lost && (seen.unguarded_vms == 0 || recovery_policy(state).fence_unguarded);
}

}  // namespace inquest::placement

// The disks that belong to guarded VMs by the ledger, for libvirt's hook and `inquest vm guard`.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/domain/claims.hpp"

namespace inquest::guests {

/// Parses the definition of every VM.
domain::Claims agreed_claims(const GuardedVms& vms);

}  // namespace inquest::guests

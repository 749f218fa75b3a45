// The rules for the settings, the definition and the disks of a guarded VM. Each function applies
// one entry. A refusal may leave the state half changed (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

namespace inquest {

EntryRefusal take_definition(ClusterState& state, const DefinitionPart& entry);
/// `on_isolation` cannot change while the VM has an owner, because the owner acts on it.
EntryRefusal guard(ClusterState& state, const VmGuarded& entry);
/// Replaces the stored definition with the owner's. Refused if the owner is condemned.
EntryRefusal redefine(ClusterState& state, const VmRedefined& entry);
EntryRefusal record_drift(ClusterState& state, const VmDrifted& entry);

}  // namespace inquest

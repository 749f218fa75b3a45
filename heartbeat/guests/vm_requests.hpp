// Turns an administrator's request about a guarded VM into a ledger entry.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/wire/local/change.hpp"
#include "heartbeat/wire/local/control.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <tl/expected.hpp>

namespace inquest::guests {

struct ProposedEntry {
    ClusterEntry::Body body;
    bool more = false;  ///< the change takes several entries: ask for it again
};
using VmAnswer = tl::expected<ProposedEntry, wire::ErrorMessage>;

/// `found`: the VM as this node's hypervisor has it; nullptr where that is not known.
/// If `digested` has the text of `found`, that text is not digested again for each of its parts.
VmAnswer entry_for(const wire::VmGuardChange& change, const ClusterState& state,
                   const ThisBoot& here, const wire::VmLookupResult* found,
                   const VmDefinition& digested = {});
VmAnswer entry_for(const wire::VmUnguardChange& change, const ClusterState& state,
                   const ThisBoot& here);
VmAnswer entry_for(const wire::VmTargetChange& change, const ClusterState& state);

}  // namespace inquest::guests

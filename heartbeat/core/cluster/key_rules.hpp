// The rules for the cluster's keys: a new key waits until all members have it, and then signs. A
// refusal may leave the state half changed, so the caller passes a copy (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// The new key follows the signing key. It replaces any key there, since all members sign with the
/// first.
EntryRefusal add_key(ClusterState& state, const AgreedKey& added);
/// Refused while another key waits.
EntryRefusal add_waiting_key(ClusterState& state, const KeyAdded& added);
/// Makes the waiting key the signing key.
EntryRefusal activate_key(ClusterState& state, const KeyTakesOver& taking);

}  // namespace inquest

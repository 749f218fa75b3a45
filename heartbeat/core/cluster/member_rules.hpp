// The rules for a member, from its invitation to its removal. A refusal may leave the state half
// changed, so the caller passes a copy (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

EntryRefusal invite_member(ClusterState& state, const Invited& invited);
/// Replaces the invitation of a member that has not joined.
EntryRefusal reinvite_member(ClusterState& state, const Reinvited& reinvited);
EntryRefusal set_address(ClusterState& state, const AddressSet& set);
/// Only the first machine can use a token.
EntryRefusal use_token(ClusterState& state, const TokenUsed& used);
EntryRefusal join_member(ClusterState& state, const Joined& joined);
/// The last voter keeps its vote.
EntryRefusal set_vote(ClusterState& state, const VoteSet& set);
EntryRefusal set_maintenance(ClusterState& state, const MaintenanceSet& set);
/// Refused while the member owns a VM. It adds a key that the removed member does not know.
EntryRefusal remove_member(ClusterState& state, const Removed& removed);
/// Removes all members but one, after a majority is lost for good.
EntryRefusal recover_cluster(ClusterState& state, const Recovered& recovered);

}  // namespace inquest

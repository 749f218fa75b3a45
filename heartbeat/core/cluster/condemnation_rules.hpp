// The rules for the ledger's entries about condemnations.
//
// Each function applies one entry to the state, or returns why it is refused. A refusal may leave
// the state half changed, so the caller passes a copy (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

namespace inquest {

/// True if the node has stopped its VMs itself, as its watchdog or its own report confirms. Then no
/// start elsewhere depends on a device's answer.
bool has_fenced_itself(const Condemnation& condemnation);

/// `inquest fence off` asks for a power-off, also of a node without VMs, while a device can do it.
bool is_power_off_requested(const AgreedMember& condemned);

/// True if the member's machine may still run VMs that it has lost to a storage cut. A boot on
/// another machine would lift that cut for both. Always false below cluster level 3.
bool is_only_cut_off(const ClusterState& state, const AgreedMember& member);

/// Condemns a member's newest boot. This needs an armed cluster and the testimony of a majority of
/// the voters, or an administrator's request and a fence device.
EntryRefusal condemn(ClusterState& state, const Condemned& condemned);
/// This entry and those below name a condemnation by its index, and are refused unless it is the
/// current one. An acquittal is also refused from the start of a fence attempt until every device
/// has answered and one has failed: a device may be running, or may have succeeded.
EntryRefusal acquit(ClusterState& state, const Acquitted& acquitted);
EntryRefusal confirm_off(ClusterState& state, const ConfirmedOff& confirmed);
/// Revokes `inquest confirm-off`. The condemnation then waits for another receipt.
EntryRefusal revoke_confirmation(ClusterState& state, const ConfirmationRevoked& withdrawn);
EntryRefusal lift_hold(ClusterState& state, const HoldLifted& lifted);
/// Refused after `inquest release` or `inquest fence off` for this node.
EntryRefusal set_hold(ClusterState& state, const HoldSet& set);
/// Accepted only if the incarnation has committed its self-fencing times and its watchdog is
/// trusted. A hold does not prevent it, since it powers nothing off.
EntryRefusal self_fence_elapsed(ClusterState& state, const SelfFenceElapsed& elapsed);
/// The node reports that it runs no guarded VM. Refused after `inquest fence off`.
EntryRefusal declare_no_vms(ClusterState& state, const NoVmsDeclared& declared);

}  // namespace inquest

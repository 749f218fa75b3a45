// The rules by which a power device's "off" becomes a receipt. From cluster level 5 on.
//
//   order -> answer -> a path limit -> PowerOffChecked -> receipt
//
// The target must have fallen silent, and no other member with it. An "off" that has condemned the
// node is not also its proof: that takes the node's own BMC, or the silence of condemn_after.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"

#include <string>

namespace inquest {

/// From a device's answer until every node that it has switched off is missed.
Duration power_check_wait(const Timing& timing);
/// Longer than a host runs on the charge of its power supply, and is heard after that.
Duration settling_time(const Timing& timing);

bool can_show_identity(const ClusterState& state, const AgreedMember& member,
                       const FenceDevice& device);
/// True if this fence level could free a VM of the member before condemn_after.
bool may_end_wait(const ClusterState& state, const AgreedMember& member, const FenceLevel& level);

/// Notes who was heard before the orders of a new attempt.
void watch_orders(const ClusterState& state, const FenceBegun& begun, Condemnation& condemnation);
/// Notes the answer of a power device, which its task already shows.
void note_power_result(const ClusterState& state, AgreedMember& member, FenceTask& task,
                       BmcIdentity identity);
/// A member with a new boot has been silent, even if no check has missed it.
void note_reboot_in_watches(ClusterState& state, MemberId rebooted);

/// True if all devices of the attempt have answered, the power devices with an "off" that does not
/// count yet.
bool awaits_power_check(const FenceAttempt& attempt);
/// False once a receipt has made them needless.
bool needs_power_checks(const Condemnation& condemnation);
/// `waited` counts from Condemnation::power_index, and `silence` is as in PowerOffChecked.
bool is_power_check_due(const ClusterState& state, const Condemnation& condemnation,
                        Duration waited, Duration silence);
EntryRefusal check_power_off(ClusterState& state, const PowerOffChecked& checked);
std::string power_off_sentence(const ClusterState& before, const PowerOffChecked& checked,
                               const std::string& node);

}  // namespace inquest

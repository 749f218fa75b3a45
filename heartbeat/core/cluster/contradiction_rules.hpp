// The rules for power devices that do not switch their node. From cluster level 4 on.
//
//   trusted -> contradicted -> changed, confirmed, or of the right identity -> "on" -> trusted
//
// A device at whose order another member fell silent is also trusted once that member is heard.
// A fence level with a contradicted device gets no order, and gives no receipt.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"

namespace inquest {

const Contradiction* contradiction_of(const AgreedMember& member, std::string_view device);
bool is_contradicted(const AgreedMember& member, const FenceLevel& level);
/// Why no fence level of the member can run a device.
EntryRefusal check_fence_devices(const AgreedMember& member);

bool is_own_bmc(const ClusterState& state, const AgreedMember& member, BmcIdentity reported);
bool is_other_bmc(const AgreedMember& member, BmcIdentity reported);
/// True if an "on" of the device ends this contradiction.
bool awaits_on(const ClusterState& state, const AgreedMember& member, const Contradiction& known,
               BmcIdentity reported);
/// The power devices of each attempt that has them all reported off.
std::vector<std::string> devices_that_switched_off(const Condemnation& condemnation);

EntryRefusal record_hardware(ClusterState& state, const HardwareReported& reported);
bool outweighs(Contradiction::Evidence one, Contradiction::Evidence other);
/// False if the state knows as much already.
bool add_contradiction(const ClusterState& state, AgreedMember& member, const Contradiction& found);
/// It takes back each "off" of these devices, and with it a receipt.
EntryRefusal contradict(ClusterState& state, const DevicesContradicted& entry);
EntryRefusal confirm_devices(ClusterState& state, const DevicesConfirmed& confirmed);
EntryRefusal end_contradiction(ClusterState& state, const ContradictionEnded& ended);
/// A change that can make the device reach another machine counts as its repair.
void follow_device_change(ClusterState& state, const FenceDevice& before, const FenceDevice& now);
/// Another name is no repair.
void inherit_contradictions(ClusterState& state, const FenceDevice& added);
/// After a false fence, until another receipt: the member owns nothing, and may run second copies.
bool may_run_freed_vms(const AgreedMember& member);

}  // namespace inquest

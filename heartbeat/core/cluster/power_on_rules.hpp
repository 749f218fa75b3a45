// The rules for powering a host on again.
//
//   requested (by an administrator) -> ordered -> done or failed
//
// An automatic power-on begins with the order. The proposer of the order runs the devices, and only
// within confirmation_lifetime of its proposal.
//
// A late "on" could land between the "off" of two feeds, and a late "off" could hit the new boot.
// So the order needs a member without VMs and without open orders, and is an open order itself: the
// member gets no VM until it has succeeded or expired (AgreedMember::pending_fence).
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>
#include <vector>

namespace inquest {

/// A host is powered on automatically once in this time, and not after its second failure in it.
inline constexpr Duration power_on_window = std::chrono::hours(24);

/// The `why` of a fence task whose device has found its target on, and has switched it off. It is
/// stored in ledgers, and so never changes.
inline constexpr const char* found_on_remark = "was on";

/// The devices that have switched the member off, or else those of its first level with power
/// devices.
std::vector<const FenceDevice*> devices_to_power_on(const ClusterState& state,
                                                    const AgreedMember& member);

/// Why no order may power the member on now, whoever asks.
EntryRefusal check_power_on(const ClusterState& state, const AgreedMember& member);
/// Why the cluster does not power a fenced member on by itself; empty: it does.
std::string_view why_stays_off(const ClusterState& state, const AgreedMember& member,
                               std::int64_t wall_seconds);
/// True if a device has switched the member off, or an order against its previous boot may have.
bool was_switched_off(const AgreedMember& member);
/// True if an order has followed its condemnation, so that the receipt no longer means "off".
bool may_be_powered_on(const AgreedMember& member);

EntryRefusal set_power_on(ClusterState& state, const PowerOnSet& entry);

}  // namespace inquest

// What the faults of a world have left to a host at this moment: its disks, corosync, Ceph, and the
// wires that a migration needs. Each function that takes a host expects one with a guard.
#pragma once

#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/world.hpp"

#include <cstdint>

namespace inquest::sim {

/// The manual grants a multipath device this much beyond `storage_timeout`.
inline constexpr Duration multipath_waits = std::chrono::seconds(20);

/// The worst state among some disks. A cut by a fence device does not count here.
enum class Disks : std::uint8_t {
    answer,
    hold_writes,  ///< reads answer, so only the guests of other hosts can show a better one
    fail,
    hang,
};

const Hypervisor& hypervisor_at(const World& world, std::size_t host);
Disks disks_at(const World& world, std::size_t host, const Images& images);
bool has_uplink(const World& world, std::size_t host);
/// Does its hypervisor answer, and have corosync's quorum where it needs one?
bool takes_orders(const World& world, std::size_t host);
/// Would corosync and Ceph go on with only these hosts?
bool platform_survives_on(const World& world, const Nodes& hosts);
/// Has a person's task locked the VM on Proxmox VE, in a boot that still lasts?
bool is_locked_by_person(const World& world, const VmUuid& vm);
/// Do the guest and the wires allow a live migration? The target's room is not considered.
bool can_migrate(const World& world, const VmUuid& vm, std::size_t from, std::size_t to);

}  // namespace inquest::sim

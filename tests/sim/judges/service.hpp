// Whether a VM serves. It does only while it executes, has its disks and its uplink, and its
// service answers. Everything else is downtime.
#pragma once

#include "tests/sim/world/world.hpp"

#include <cstdint>
#include <optional>

namespace inquest::sim {

/// The first of these that a VM lacks.
enum class Lack : std::uint8_t {
    execution,
    disks,
    uplink,
    qemu,       ///< its QEMU stands still
    attention,  ///< a backup has frozen the guest, or it is overloaded
    guest,      ///< its kernel hangs
    service,
    boot,  ///< the guest has not finished its boot
    nothing,
};

/// Could another host give the VM what it lacks?
constexpr bool is_of_host(Lack lack) { return lack <= Lack::uplink; }

struct Service {
    Lack lack = Lack::execution;
    std::optional<std::size_t> host{};  ///< where it executes
};

/// A host that is cut off from the storage may execute an old copy. The better copy counts.
Service service_of(const World& world, const VmUuid& vm);
std::optional<std::size_t> serving_host(const World& world, const VmUuid& vm);

}  // namespace inquest::sim

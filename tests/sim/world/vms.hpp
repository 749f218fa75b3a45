// The guarded VMs of a world. vm1 has its disk on the storage `san`, vm2 on `nas`, vm3 one on each,
// and so on in turn. With Ceph four of five have their disk there; vm4 has a second one on `nas`,
// and vm5 its only one. Every host has room for all of them, until a timeline says otherwise.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "tests/sim/world/images.hpp"
#include "tests/sim/world/timeline.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::sim {

/// The memory of each VM.
inline constexpr std::uint32_t vm_mib = 1024;

/// Counted from 1.
VmUuid vm_uuid(std::size_t number);
std::string vm_name(std::size_t number);
std::string vm_name(const VmUuid& uuid);

/// What a `qm-startup` sets; nothing: an option is invalid.
std::optional<VmStartup> startup_of(const Event& event);

/// The tag of a machine's first boot.
constexpr std::uint32_t first_boot_tag(std::size_t place) {
    return static_cast<std::uint32_t>(place + 1);
}

/// So many VMs, wanted running. Each belongs to the first boot of its machine, the first VM to that
/// of the first machine and so on, all over again behind the last; those of machines that are
/// `absent` belong to nobody.
GuardedVms founded_vms(std::size_t count, const ClusterConfig& machines, const Nodes& absent,
                       std::string_view main_storage);

/// The disks of a VM that the cluster was not founded with.
Images unguarded_images(const VmUuid& uuid);

}  // namespace inquest::sim

// Questions about the guest inside a VM or a container. Each has a time limit.
#pragma once

#include "vmguard/proxmox/context.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <string>

namespace inquest::proxmox {

vmguard::GuestState guest_state(const Context& context, const std::string& id);

/// The cards of VM 101 are tap101i0, tap101i1 and so on; its `stem` is `tap101`.
std::uint64_t sent_packets(const std::string& stem);

}  // namespace inquest::proxmox

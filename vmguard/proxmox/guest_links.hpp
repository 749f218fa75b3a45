// The bridges and VLANs that a VM's network cards are attached to. Pure.
#pragma once

#include "heartbeat/wire/local/preflight.hpp"
#include "vmguard/proxmox/config/syntax.hpp"

#include <set>
#include <string>

namespace inquest::proxmox {

/// Leaves out cards with `link_down`. A tagged card names `vmbr0` even if that bridge is not
/// VLAN-aware: `vmbr0v20` uses the same ports, and exists only once a guest has needed it.
std::set<wire::GuestLink> guest_links_of(const VmUuid& vm, const Keys& settings);

/// As wire::Unwatched::card. A device of the host counts only in a guest without other cards.
std::string unwatched_card_of(const Keys& settings);

}  // namespace inquest::proxmox

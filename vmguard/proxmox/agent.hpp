// The guest agent behind a VM's socket. The guest writes what is read here, and is not trusted.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <string>

namespace inquest::proxmox {

vmguard::GuestState::Agent ask_agent(const std::string& socket, Duration patience);

/// False if no agent answers within that time, or if it refuses.
bool shut_down_by_agent(const std::string& socket, Duration patience);

}  // namespace inquest::proxmox

// Looks at VMs for `inquest vm guard`, `inquest doctor` and placement.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <string>
#include <vector>

namespace inquest::proxmox {

vmguard::Candidate candidate(Context& context, const std::string& id);

/// May hang with a storage.
vmguard::PreflightResult examination(Context& context, const std::vector<vmguard::Examined>& vms);

/// Adds what this node lacks for one guest.
void examine_guest(const Survey& cluster, const vmguard::Examined& vm, wire::Preflight& preflight);

}  // namespace inquest::proxmox

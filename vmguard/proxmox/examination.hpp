// Looks at VMs for `inquest vm guard`, `inquest doctor` and placement.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <string>
#include <vector>

namespace inquest::proxmox {

vmguard::Candidate candidate(Context& context, const std::string& id);

/// May hang with a storage.
vmguard::PreflightResult examination(Context& context, const std::vector<vmguard::Examined>& vms);

}  // namespace inquest::proxmox

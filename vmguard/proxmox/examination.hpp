// Looks at VMs for `inquest vm guard` and `inquest doctor`.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <string>
#include <vector>

namespace inquest::proxmox {

vmguard::Candidate candidate(Context& context, const std::string& id);

vmguard::ExaminedFaults examination(Context& context, const std::vector<vmguard::Examined>& vms);

}  // namespace inquest::proxmox

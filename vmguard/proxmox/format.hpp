// The summaries of domain/summary.hpp, as the rules see them.
#pragma once

#include "vmguard/rules/driver_traits.hpp"

namespace inquest::proxmox {

const vmguard::DriverTraits& summary_format();

}  // namespace inquest::proxmox

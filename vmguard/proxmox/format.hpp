// The summaries of domain/summary.hpp, as the rules see them.
#pragma once

#include "vmguard/rules/format.hpp"

namespace inquest::proxmox {

const vmguard::Format& summary_format();

}  // namespace inquest::proxmox

// A report to inquestd carries a bounded number of findings. These functions choose which, so that
// a truncated list never looks like "nothing found".
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"

#include <vector>

namespace inquest::vmguard {

/// The last fault that fits says how many are left out.
void bound_faults(std::vector<wire::VmFault>& faults);

/// Keeps some remarks of every kind, so that many of one kind hide no other.
void bound_remarks(std::vector<wire::VmRemark>& remarks);

}  // namespace inquest::vmguard

// The reason that a guard gives for a VM which could start if a certain node were off. inquestd
// recognises it in a VmStatus, and has that node powered off (core/cluster/cut_off_rules.hpp).
#pragma once

#include <string>
#include <string_view>

namespace inquest::wire {

/// It fits guard_why_bytes_max with any name.
inline std::string awaited_node_reason(std::string_view node) {
    return std::string(node) + " changed its disks, and must be off or back first";
}

}  // namespace inquest::wire

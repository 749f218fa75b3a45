// The paths of the host in a domain's XML, beside the drives and devices of needs.hpp. Pure.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/host_path.hpp"

#include <string_view>
#include <vector>

namespace inquest::vmguard {

/// Every absolute path counts, unless its key is known to mean no file that a start uses.
std::vector<domain::HostPath> host_paths_of(std::string_view xml);

/// The lowest image of each disk whose chain the XML leaves open. libvirt reads on in its header.
std::vector<domain::Disk> open_chains_of(std::string_view xml);

}  // namespace inquest::vmguard

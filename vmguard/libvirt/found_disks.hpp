// Asks the storage about all that a domain opens: its disks, their base images, its firmware state.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/domain/evidence.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::vmguard {

struct DomainOnNode {
    const std::string& xml;
    const std::filesystem::path& state;  ///< the guard's own folder
    const std::vector<AgreedDisk>& agreed;
    const domain::DiskTerms& terms;
};

/// `patience`: for the content of a local base image.
std::vector<domain::FoundDisk> found_disks(const DomainOnNode& vm, Duration patience);

}  // namespace inquest::vmguard

// Asks the storage about all that a guest of Proxmox VE opens. `shared 1` proves nothing.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/domain/evidence.hpp"
#include "vmguard/proxmox/config/assessment.hpp"

#include <set>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// A guest that has never run under Inquest is at home where its file is. A local disk without
/// evidence ties a guest to that node too, because an edit there may have added it.
domain::DiskTerms terms_in(const Survey& cluster, const std::string& id, domain::DiskTerms terms,
                           const std::vector<domain::FoundDisk>& disks);

/// With the base images. `patience`: for the content of a local one.
std::vector<domain::FoundDisk> found_disks(const Survey& cluster, const std::set<Place>& places,
                                           const domain::DiskTerms& terms, Duration patience);

}  // namespace inquest::proxmox

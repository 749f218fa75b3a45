// The storages of one VM's extra disks, as the ledger is to have them. What was known of a process
// stays when a storage fails, and when the guard restarts.
#pragma once

#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/rules/identities.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace inquest::vmguard {

class ExtraStorage {
 public:
    struct Seen {
        const ListedVm& vm;
        const std::vector<domain::Disk>& disks;         ///< its extra disks
        const std::vector<domain::Disk>& agreed_disks;  ///< those of its agreed definition
        const std::vector<AgreedDisk>& ledger;
        /// `disks` come from a file, which may have been edited since the start.
        bool shows_only_file = false;
    };

    /// On every node, whenever the VM or its entry in the ledger has changed.
    void follow(const Seen& seen);
    /// On its owner. Until `patient_until` the ledger stands in for an identity that has not come.
    std::vector<AgreedDisk> entries(const Seen& seen, Identities& identities, Instant now,
                                    Instant patient_until);

 private:
    std::optional<int> pid_;
    std::map<domain::Source, domain::Identity> known_;
    // Of a process that is older than this guard:
    std::set<domain::Source> judged_before_;
    std::vector<AgreedDisk> inherited_;
};

}  // namespace inquest::vmguard

// Carries a VM's NVRAM and TPM state from node to node, as copies on shared storage.
//
// libvirt keeps both in files of one host. The owner's guard saves them whenever they change, and
// each guard restores them before a start. The copies are secret: only root reads them, and they
// are in no ledger, backup or report. Every call may wait for the storage.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/evidence/disk_finder.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

/// The folder beside the VM's first disk that is a file on shared storage; empty: it has none.
std::filesystem::path beside_a_disk(std::string_view xml);

/// `state`: the guard's own folder. The copies go to its subfolder `shared`, if that leads to
/// shared storage, else beside the VM's first disk that is a file on shared storage. Empty: neither
/// does.
std::filesystem::path folder_of_copies(const std::filesystem::path& state, std::string_view xml);

class FirmwareState {
 public:
    FirmwareState(const std::filesystem::path& state, std::string_view xml);

    /// Both return the error, if any.
    std::optional<Error> save() const;
    std::optional<Error> restore() const;

    /// "NVRAM and TPM", as far as this node finds no copy of them; empty: nothing is missing.
    std::string missing() const;
    /// Where this node would take each part from.
    std::vector<domain::FoundDisk> found(evidence::DiskFinder& finder,
                                         const domain::DiskTerms& terms) const;
    /// For a person who guards the VM; empty where the guard makes no copies.
    std::string note() const;

 private:
    struct Part {
        std::string what;
        std::filesystem::path own;     ///< libvirt's file
        std::filesystem::path copy;    ///< on shared storage
        std::filesystem::path synced;  ///< has the digest of what this node last saved or restored
    };
    domain::FoundDisk found(const Part& part, evidence::DiskFinder& finder,
                            const domain::DiskTerms& terms) const;

    std::filesystem::path shared_;
    std::filesystem::path folder_;  ///< of the copies; empty: there is no place for them
    std::vector<Part> parts_;
    std::vector<Part> shared_parts_;  ///< on shared storage themselves, so without copies
};

}  // namespace inquest::vmguard

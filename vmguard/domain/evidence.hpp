// Judges whether the disks that a node finds under a VM's names are the agreed ones. Pure.
//
// The ledger keeps what the storage has answered on the VM's own node (DiskEvidence). Every other
// node must get one of the same answers. vmguard/evidence asks the storage.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/domain/defect.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::domain {

/// A disk, a base image or the firmware state of a VM, as this node finds it.
struct FoundDisk {
    enum class Reach : std::uint8_t {
        absent,   ///< a start fails by itself
        unknown,  ///< the storage has given no answer
        local,    ///< no other machine can have it
        shared,
        copied,  ///< it is never written, so each node may have its own copy
    };
    std::string name;     ///< for people
    std::string subject;  ///< the same on all nodes; the files of one folder have one subject
    Reach reach = Reach::absent;
    std::vector<std::uint64_t> answers{};  ///< digests, the best first
    /// What stays when its answer changes: the name of a share whose mark was deleted, or the inode
    /// of a base image that a block job has written. It lets the VM's owner renew the answer.
    std::string anchor{};
    /// The ledger knows it by other means, so it passes while its subject has no evidence.
    bool is_vouched = false;
    /// The guard saves firmware state to whichever folder its node has now.
    bool follows_owner = false;
    Defect defect{};  ///< why it is unknown; or the words for it, if it is not the agreed one
};

/// What the cluster has agreed on for one VM, and this node's part in it.
struct DiskTerms {
    bool are_binding = false;  ///< from cluster level 5 on
    std::vector<DiskEvidence> evidence{};
    std::string node{};
    bool is_home = false;  ///< the VM runs here, or ran here last
    bool has_home = true;  ///< false: the ledger does not know where it ran last

    /// Those of one subject.
    std::vector<std::uint64_t> answers(const std::string& subject) const;

    friend bool operator==(const DiskTerms&, const DiskTerms&) = default;
};

/// A subject without evidence passes only where the VM ran last, unless it is vouched for.
bool is_agreed(const FoundDisk& disk, const DiskTerms& terms);

/// Why the VM must not run on that disk; nothing if it may.
std::optional<Defect> objection_to(const FoundDisk& disk, const DiskTerms& terms);
/// The first of them.
std::optional<Defect> objection_to(const std::vector<FoundDisk>& disks, const DiskTerms& terms);

/// Why no other node could ever prove that it has this disk; nothing if one could.
std::optional<Defect> lack_of_proof(const FoundDisk& disk);

/// The evidence for `inquest vm guard`. A disk that is absent keeps what it had `before`.
std::vector<DiskEvidence> evidence_of(const std::vector<FoundDisk>& disks, const std::string& node,
                                      std::vector<DiskEvidence> before = {});

/// The evidence that the owner of a running VM proposes. A name may lead elsewhere by now than the
/// disk that QEMU has open, so a disk that contradicts the agreed evidence does not replace it.
std::vector<DiskEvidence> renewed_evidence(const std::vector<FoundDisk>& disks,
                                           const DiskTerms& terms);

}  // namespace inquest::domain

// The disks that belong to guarded VMs, and the rule that keeps other domains off them.
//
// libvirt's hook reads the claims from files, so it needs no daemon for this. One claim is a line:
//
//   2f1c9d4e-0b6a-4c55-9a57-3f0d8f6b7a10 1311768467294899695 written web
#pragma once

#include "vmguard/domain/identity.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::domain {

struct Claim {
    enum class Use : std::uint8_t {
        written,
        shareable,  ///< written, and open to domains that mark it <shareable/> too
        below,      ///< an image or a device under a written disk: others may only read it
    };
    std::string uuid;       ///< of the VM, as libvirt writes it
    std::uint64_t key = 0;  ///< digest of an identity, or of a source as the XML names it
    Use use = Use::written;
    std::string name;  ///< of the VM

    friend auto operator<=>(const Claim&, const Claim&) = default;
};
using Claims = std::vector<Claim>;

/// Adds the claims of one VM.
struct Claimant {
    Claims& claims;
    std::string uuid;
    std::string name;

    /// By the ledger alone: the agreed identities, and the names in the agreed XML.
    void claim_agreed(const std::vector<AgreedDisk>& agreed, const std::vector<Disk>& disks) const;
    /// By what these disks are on this node.
    void claim_found(const std::vector<Disk>& disks, const Identify& identify) const;
};

struct Collision {
    Claim claim;
    std::string source;  ///< as the other domain names it
};

/// The first disk that the domain `uuid` writes and another VM claims.
std::optional<Collision> collision(const Claims& claims, std::string_view uuid,
                                   const std::vector<Disk>& disks, const Identify& identify);
/// "the guarded VM web writes to the same disk (dev /dev/vg/web)"
std::string to_text(const Collision& collision);
inline constexpr const char* collision_remedy =
    "give each VM its own disk, or mark the disk <shareable/> in both";

std::string to_text(const Claims& claims);
/// Skips the lines that are no claims.
Claims parse_claims(std::string_view text);

}  // namespace inquest::domain

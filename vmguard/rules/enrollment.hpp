// The answer to `inquest vm guard`: can this VM be guarded, and what do other nodes need for it?
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/domain/claims.hpp"
#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace inquest::vmguard {

struct Enrollment {
    Candidate candidate;  ///< with the definition that the ledger is to have
    std::optional<std::vector<AgreedDisk>> agreed;  ///< nothing: it is not guarded yet
    domain::Claims claims;                          ///< of the guarded VMs
    domain::Claims extra_claims{};    ///< on the extra disks of the guarded VMs, by their names
    domain::DiskTerms terms{};        ///< without evidence, unless it is guarded already
    std::string ignored_disks{};      ///< of an old definition on this node, as moved_disks()
    std::string agreed_definition{};  ///< empty: it is not guarded yet
};

/// With the piece of the definition from `offset` on.
wire::VmLookupResult assess_enrollment(const DriverTraits& format, const Enrollment& enrollment,
                                       std::uint32_t offset, const domain::Identify& identify);

/// Adds the evidence of its disks, and a problem for each that no other node could prove to have.
void add_evidence(const Enrollment& enrollment, const std::vector<domain::FoundDisk>& disks,
                  wire::VmLookupResult& answer);

}  // namespace inquest::vmguard

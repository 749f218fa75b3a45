// The messages that carry VM definitions between inquestd and the guard.
//
// A definition is long and seldom changes, so a DesiredState has only its digest. The receiver asks
// for one piece after the other by offset, and joins only pieces that have the same digest.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::wire {

inline constexpr std::size_t definition_piece_bytes_max = std::size_t{32} * 1024;
inline constexpr std::size_t domain_problems_max = 16;
inline constexpr std::size_t domain_problem_bytes_max = 250;

struct DefinitionChunkRequest {
    VmUuid uuid{};
    std::uint64_t digest = 0;
    std::uint32_t offset = 0;

    friend bool operator==(const DefinitionChunkRequest&, const DefinitionChunkRequest&) = default;
};

struct DefinitionPiece {
    VmUuid uuid{};
    std::uint64_t digest = 0;            ///< definition_digest() of the whole
    std::vector<std::string> probes;     ///< with every piece
    std::uint32_t definition_bytes = 0;  ///< of the whole
    std::uint32_t offset = 0;
    std::string definition;  ///< at most definition_piece_bytes_max from there

    friend bool operator==(const DefinitionPiece&, const DefinitionPiece&) = default;
};

struct VmLookupRequest {
    std::string name;
    std::uint32_t offset = 0;

    friend bool operator==(const VmLookupRequest&, const VmLookupRequest&) = default;
};

/// A VM of this node's hypervisor, with its inactive definition as the ledger would keep it:
/// without secrets, and marked as guarded.
struct VmLookupResult {
    std::string name;
    std::vector<std::string> problems;  ///< why it cannot be guarded; empty: it can
    VmUuid uuid{};                      ///< zero if no VM has that name
    bool running = false;
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    std::uint64_t digest = 0;  ///< of the whole definition; pieces must agree on it
    std::uint32_t definition_bytes = 0;
    std::uint32_t offset = 0;
    std::string definition;
    std::vector<AgreedDisk> disks{};   ///< empty: not known
    std::vector<std::string> notes{};  ///< for a person: what other nodes need, or would lack
    bool is_too_long = false;          ///< the problem is the size of its definition
    std::vector<DiskEvidence> evidence{};

    friend bool operator==(const VmLookupResult&, const VmLookupResult&) = default;
};

/// A change to the ledger for a VM that this node owns: first the drift, then the definition.
struct DefinitionProposal {
    VmUuid uuid{};
    std::uint64_t epoch = 0;
    std::uint64_t digest = 0;  ///< definition_digest() of the agreed definition it is based on
    VmDrift::What drift = VmDrift::What::none;
    std::string about;       ///< of the drift
    std::string definition;  ///< to be started from; empty: the agreed definition stays
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    std::vector<AgreedDisk> disks;
    std::string name{};  ///< that `definition` gives the VM; empty: the agreed one
    std::vector<DiskEvidence> evidence{};

    friend bool operator==(const DefinitionProposal&, const DefinitionProposal&) = default;
};

/// Digest of a VM's definition and of the addresses that are probed before its start.
std::uint64_t definition_digest(std::string_view definition,
                                const std::vector<std::string>& probes);

/// The piece of a VM's definition from `offset` on; an empty one past its end.
DefinitionPiece piece_of(const GuardedVm& vm, std::uint32_t offset);

}  // namespace inquest::wire

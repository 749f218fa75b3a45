// Applies committed entries to the replicated state.
//
// Every member calls apply() or skip_entry() for each entry in log order, so all accept or refuse
// alike. A proposer may call check() first to save an entry, but only apply() is binding.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstdint>
#include <span>

namespace inquest {

/// What apply() would answer now.
EntryRefusal check(const ClusterState& state, const ClusterEntry& entry);

/// Applies the entry at `index`. A refused one changes only the state's index, its hash and its
/// record of requests. `bytes` are the entry as stored in the log. Pre: index > state.index.
EntryRefusal apply(ClusterState& state, std::uint64_t index, const ClusterEntry& entry,
                   std::span<const std::byte> bytes);

/// Skips one of Raft's own entries: only the index and the hash advance.
void skip_entry(ClusterState& state, std::uint64_t index, std::span<const std::byte> bytes);

/// True if the state may have forgotten a request that was applied after that index.
bool has_forgotten(const ClusterState& state, std::uint64_t after_index);

/// False if this result of a duplicate does not reveal the outcome of the original request.
constexpr bool settles_request(EntryRefusal outcome) {
    return outcome != EntryRefusal::repeated && outcome != EntryRefusal::too_old;
}

}  // namespace inquest

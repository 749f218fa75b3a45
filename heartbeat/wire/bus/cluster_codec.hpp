// What members agree on as bytes: an entry, as it stands in the ledger's log, and the whole state,
// as it stands in its snapshot.
//
// A fixed order of fields (cluster_codec.cpp), one form for each value, and decode() takes no
// other: the log's hash is over these bytes. Keys are among them, so whoever holds them keeps them
// as safe as cluster.keys.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <cstdint>
#include <optional>
#include <span>

namespace inquest::wire {

/// Of level 0; each level (core/settings/level.hpp) has the next one.
inline constexpr std::uint8_t entry_version = 8;
inline constexpr std::uint8_t state_version = 9;

/// The longest entry there can be: a guarded VM with all that may be said of it.
inline constexpr std::size_t entry_bytes_max = 1073;
/// The longest one that changes the ledger's members: an invitation with an address on every path.
inline constexpr std::size_t member_entry_bytes_max = 940;

/// What is out of its bounds (cluster_state.hpp) has no form: its bytes read as nothing, or as
/// something else. Whoever did not read it from bytes compares before others must read it.
Bytes encode(const ClusterEntry& entry);
Bytes encode(const ClusterState& state);

/// The level whose forms the bytes of an entry or a state have; nothing: there are none. One above
/// `level_read` is a later release's.
std::optional<Level> level_of_entry(std::span<const std::byte> bytes);
std::optional<Level> level_of_state(std::span<const std::byte> bytes);

/// Nothing where the bytes are not what encode() writes: of a later version, or damaged.
std::optional<ClusterEntry> decode_entry(std::span<const std::byte> bytes);
std::optional<ClusterState> decode_state(std::span<const std::byte> bytes);

}  // namespace inquest::wire

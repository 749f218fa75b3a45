// Encodes an entry for the ledger's log, and the replicated state for its snapshot.
//
// The fields have a fixed order (entry_fields.hpp, state_fields.hpp). Each value has exactly one
// encoding and the decoders accept no other, because the log's hash covers these bytes. They
// contain keys, so the caller must protect them like cluster.keys.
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

/// The longest entry: a guarded VM with every setting at its limit.
inline constexpr std::size_t entry_bytes_max = 1073;
/// The longest one that changes the ledger's members: an invitation with an address on every path.
inline constexpr std::size_t member_entry_bytes_max = 940;

/// A value out of its bounds (cluster_state.hpp) decodes to nothing or to another value. If the
/// value did not come from a decoder, the caller must decode and compare before proposing it.
Bytes encode(const ClusterEntry& entry);
Bytes encode(const ClusterState& state);

/// The level of an encoded entry or state; nothing if the bytes have none. A level above
/// `supported_level` comes from a later release.
std::optional<Level> level_of_entry(std::span<const std::byte> bytes);
std::optional<Level> level_of_state(std::span<const std::byte> bytes);

/// Return nothing for bytes that encode() does not write: of a later version, or damaged.
std::optional<ClusterEntry> decode_entry(std::span<const std::byte> bytes);
std::optional<ClusterState> decode_state(std::span<const std::byte> bytes);

}  // namespace inquest::wire

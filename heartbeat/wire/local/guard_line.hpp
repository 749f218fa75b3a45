// The protocol between inquestd and inquest-guardd. inquestd sends the desired state of the guarded
// VMs on this node; the guard works towards it and reports the actual state. inquestd listens on
// /run/inquest/guard.sock (SOCK_SEQPACKET); guard_packets.hpp splits messages into packets.
//
//   inquestd -> guard   DesiredState        on every change, and at least each second
//                       LeaseUpdate         the lease alone, while inquestd's ledger is not current
//                       DefinitionPiece     a piece of a VM's agreed definition
//                       VmLookupRequest    does this VM exist, and can it be guarded?
//   guard -> inquestd   GuardStatus         on every change, and at least each second
//                       DefinitionChunkRequest        the guard lacks a definition
//                       VmLookupResult      the answer, each with a piece of the definition
//                       Preflight           what would block or harm guarded VMs here; periodic
//                       DefinitionProposal  a VM of this node differs from its agreed definition
//
// No message is a command. Each side repeats its whole state, so a message may be lost, late or
// duplicated.
//
// An upgrade restarts the two programs at different times, so the protocol has versions of its own.
// The guard opens with guard_hello, inquestd writes in the highest version that both read, and the
// guard answers in the version that it receives. Until then both write guard_version_min.
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"
#include "heartbeat/wire/local/desired_state.hpp"
#include "heartbeat/wire/local/guard_status.hpp"
#include "heartbeat/wire/local/preflight.hpp"
#include "heartbeat/wire/local/vm_definitions.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <variant>

namespace inquest::wire {

inline constexpr std::uint8_t guard_version = 4;
inline constexpr std::uint8_t guard_version_min = 3;  ///< that of release 0.5
/// The programs of 0.5 write this short form until they have heard from each other: the guard its
/// reports, inquestd at most a VmLookupRequest. It is only read, and goes with release 0.7.
inline constexpr std::uint8_t guard_opening_version = 0;
/// A message longer than this is refused unread.
inline constexpr std::size_t guard_message_bytes_max = std::size_t{8} * 1024 * 1024;
/// A file beside the socket. While it exists, no guarded VM runs or starts on this node. The guard
/// creates it when it has no VM and may start none, and removes it before it acts on a DesiredState
/// that gives it one.
inline constexpr const char* guard_idle_file = "guard.idle";

/// Names no VM; `digest` is the newest protocol version that the guard reads.
inline constexpr DefinitionChunkRequest guard_hello{.digest = guard_version};

using GuardOrder = std::variant<DesiredState, DefinitionPiece, VmLookupRequest, LeaseUpdate>;
using GuardReport = std::variant<GuardStatus, DefinitionChunkRequest, VmLookupResult, Preflight,
                                 DefinitionProposal>;

/// Texts for people become one line and are cut to their limits; the caller keeps all other fields
/// within theirs. An older version omits the fields that it lacks.
Bytes encode(const GuardOrder& order, std::uint8_t version = guard_version);
Bytes encode(const GuardReport& report, std::uint8_t version = guard_version);
/// The version in which a message was written; nullopt if this program does not read it.
std::optional<std::uint8_t> guard_version_of(std::span<const std::byte> bytes);

/// Returns nullopt for a malformed message.
std::optional<GuardOrder> decode_guard_order(std::span<const std::byte> bytes);
std::optional<GuardReport> decode_guard_report(std::span<const std::byte> bytes);

}  // namespace inquest::wire

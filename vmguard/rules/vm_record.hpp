// The guard's record of each VM: the ownership under which it started here, or ended for good. An
// ownership is identified by the index of its ledger entry. The guard writes the record before it
// acts or reports.
//
// This protects against an inquestd whose ledger lags (docs/internals/safety.md): an ownership that
// has ended never starts again, and a VM that started under a newer ownership is not mistaken for
// another node's.
//
// The file has one VM a line: `2f1c9d4e-0b6a-4c55-9a57-3f0d8f6b7a10 1204 begun`. A migration adds
// its destination, and `paused`.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::vmguard {

enum class RecordedState : std::uint8_t {
    started,          ///< it may run here
    paused_by_guard,  ///< for a migration or without a lease; the guard resumes it
    ended,            ///< its process is gone and its last write done
    leaving,          ///< the guard migrates it, so a listing of `migrated` is expected
    arrived_paused,   ///< an administrator had paused it, and it has not run since it migrated in
    shared,  ///< as `leaving`, and the destination may be its co-owner; only `ended` follows
};

constexpr std::string_view word(RecordedState state) {
    switch (state) {
        case RecordedState::started: return "begun";
        case RecordedState::paused_by_guard: return "paused";
        case RecordedState::ended: return "ended";
        case RecordedState::leaving: return "leaving";
        case RecordedState::arrived_paused: return "arrived";
        case RecordedState::shared: return "shared";
    }
    return "?";
}

constexpr bool is_leaving(RecordedState state) {
    return state == RecordedState::leaving || state == RecordedState::shared;
}

struct VmRecord {
    std::uint64_t ownership_index = 0;  ///< as in DesiredVm
    RecordedState what = RecordedState::started;
    std::string to_node{};   ///< if is_leaving(), and with the `ended` that follows a migration
    bool is_paused = false;  ///< with `to_node`: an administrator had paused the VM

    friend bool operator==(const VmRecord&, const VmRecord&) = default;
};

using VmRecords = std::map<VmUuid, VmRecord>;

using wire::uuid_text;
/// Nothing where it is not exactly as libvirt writes it.
std::optional<VmUuid> parse_uuid(std::string_view text);

std::string to_text(const VmRecords& records);
/// Nothing if any line is invalid: one damaged line makes the whole file suspect.
std::optional<VmRecords> parse_records(std::string_view text);

}  // namespace inquest::vmguard

// What the guard has noted of each VM, before it acts or speaks: under which ownership its guest
// was begun here, and under which it has ended for good. An ownership is known by the ledger's
// entry.
//
// Two things rest on it. One that has ended is never started again, whatever an inquestd says
// whose ledger lags (docs/internals/safety.md). And one that was begun is known to be newer than
// what such an inquestd says, so that its guest is not taken for somebody else's.
//
// The file has one VM a line: `2f1c9d4e-0b6a-4c55-9a57-3f0d8f6b7a10 1204 begun`. A migration adds
// its target, and `paused`.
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
    begun,    ///< it may run here
    paused,   ///< by us, because the lease had ended
    ended,    ///< its guest is gone and its last write done
    leaving,  ///< it is being moved: found migrated, it was ours to give away
    arrived,  ///< it has migrated in paused, and has not run since
};

constexpr std::string_view word(RecordedState state) {
    switch (state) {
        case RecordedState::begun: return "begun";
        case RecordedState::paused: return "paused";
        case RecordedState::ended: return "ended";
        case RecordedState::leaving: return "leaving";
        case RecordedState::arrived: return "arrived";
    }
    return "?";
}

struct VmRecord {
    std::uint64_t since = 0;  ///< DesiredVm::since
    RecordedState what = RecordedState::begun;
    std::string to_node{};   ///< with `leaving`, and with the `ended` that follows a migration
    bool is_paused = false;  ///< with `to_node`: a person had paused the VM

    friend bool operator==(const VmRecord&, const VmRecord&) = default;
};

using VmRecords = std::map<VmUuid, VmRecord>;

using wire::uuid_text;
/// Nothing where it is not exactly as libvirt writes it.
std::optional<VmUuid> parse_uuid(std::string_view text);

std::string to_text(const VmRecords& records);
/// Nothing where a line is none: a file that lies about one VM may lie about all.
std::optional<VmRecords> parse_records(std::string_view text);

}  // namespace inquest::vmguard

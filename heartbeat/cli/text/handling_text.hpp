// What has become of a request to the cluster, judged from inquestd's answer to `handling`.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/core/cluster/entry_refusal.hpp"
#include "heartbeat/wire/local/change.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::cli {

struct Judgement {
    enum class State : std::uint8_t {
        waiting,
        agreed,
        already,
        overtaken,  ///< by another request that was made at the same moment: to be asked anew
        withdrawn,  ///< its time is over before anybody wrote it: nothing will come of it
        late,       ///< it is written, and not agreed on in time: it may still be, once
        failed,
    };

    State state = State::waiting;
    std::string blocker;         ///< while it waits, or waited
    wire::Exit late;             ///< what to exit with if the deadline passes now
    wire::ErrorMessage failure;  ///< where it failed; `what` is for the caller to say
    EntryRefusal refusal = EntryRefusal::none;
};

Judgement judge(const Json& handling);

/// Why an entry was refused and what to do, by its word (EntryRefusal); `what` is empty.
wire::ErrorMessage refusal_of_entry(std::string_view word);

/// The same for `no-room`, with the limit that this change has met.
wire::ErrorMessage limit_of(const wire::Change& change);

}  // namespace inquest::cli

// Everything that can happen to a ledger. Events are arguments of Ledger::step and are not kept.
#pragma once

#include "heartbeat/ledger/message.hpp"

#include <cstdint>
#include <variant>

namespace inquest::ledger {

/// An authenticated message arrived.
struct Received {
    const Message& message;
};

/// The deadline has come, and every socket has been drained. The only event that judges time.
struct Wake {};

/// Everything up to and with Persist number `number` is durable.
struct Persisted {
    std::uint64_t number = 0;
};

/// Please replicate a command. `id` is the caller's, for the answer.
struct Propose {
    std::uint64_t id = 0;
    Bytes bytes;
    MemberId awaited_by =
        no_member_id;  ///< gets the entry and its commit at once, also as a learner
};

/// Please change the members; `bytes` are what the cluster wants to know with it.
struct ProposeChange {
    std::uint64_t id = 0;
    Change change;
    Bytes bytes;
};

/// The answer to TakeSnapshot: the state that all entries up to `index` make.
struct SnapshotTaken {
    Index index;
    Bytes bytes;
};

/// A leader becomes a follower, so that the others elect a new one.
struct StepDown {};

/// That follower runs on a copy of its disk, which may lack what it has acknowledged.
struct FollowerRestored {
    MemberId follower;
};

using Event = std::variant<Received, Wake, Persisted, Propose, ProposeChange, SnapshotTaken,
                           StepDown, FollowerRestored>;

}  // namespace inquest::ledger

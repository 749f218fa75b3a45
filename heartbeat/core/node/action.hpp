// The outputs of Node::step. The caller carries them out in order.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/core/node/proposal.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <string>
#include <variant>
#include <vector>

namespace inquest {

/// Send this beat on its path, to every member that is on that path.
struct SendBeat {
    Beat beat;
};

/// Send another member's beat on to one member that does not hear it.
struct RelayBeat {
    MemberId to;
    PathId path;  ///< the path to send it on
    Beat beat;    ///< the other member's, with `via` set to this node
};

/// Feed the watchdog, after the beats of this step and before everything else: a lease allows it,
/// or no VM needs one.
struct FeedWatchdog {};

using Action = std::variant<FeedWatchdog, SendBeat, RelayBeat, Transition, Proposals>;

/// The caller clears it between steps and keeps its memory.
using Actions = std::vector<Action>;

}  // namespace inquest

// Refuses a beat that is not newer than all before it on the same path: duplicated, reordered,
// delayed for ages, or recorded and sent again by an attacker.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/detector/beat.hpp"

#include <tuple>

namespace inquest {

class ReplayGuard {
 public:
    /// Takes note of the beat. False where it is no newer than the newest one taken.
    bool take(const Beat& beat) {
        const Position position{beat.incarnation, beat.session, beat.sequence};
        if (taken_ && position <= newest_) return false;
        newest_ = position;
        taken_ = true;
        return true;
    }

 private:
    using Position = std::tuple<Incarnation, Session, Sequence>;
    Position newest_{};
    bool taken_ = false;
};

}  // namespace inquest

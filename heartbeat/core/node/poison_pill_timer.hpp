// Decides when a node obeys a poison pill, which says over a shared disk that it is condemned.
//
// A pill stays until a member removes it, so one read proves little: a node that was missed briefly
// is heard again and acquitted, and still reads the pill for a moment. The pill counts once it has
// stayed for longer than that takes. It can only stop a node before the end of its lease, and is
// never a receipt.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstdint>

namespace inquest {

class PoisonPillTimer {
 public:
    /// The pill was read at `now`. True if it must be obeyed from now on, once for each
    /// condemnation. `delay`: how long it must have stayed.
    bool on_seen(std::uint64_t condemnation, Instant now, Duration delay) {
        if (condemnation != condemnation_) since_ = now;
        condemnation_ = condemnation;
        if (condemnation == obeyed_ || now - since_ < delay) return false;
        obeyed_ = condemnation;
        return true;
    }

 private:
    std::uint64_t condemnation_ = 0;
    std::uint64_t obeyed_ = 0;
    Instant since_{};
};

}  // namespace inquest

#include "heartbeat/core/detector/stall_gate.hpp"

namespace inquest {

Duration StallGate::woke(Instant now, Instant deadline) {
    const Duration late = now - deadline;
    if (late <= limits_.stall) {
        if (in_a_row_ > 0 && now >= row_ends()) in_a_row_ = 0;
        return Duration::zero();
    }
    in_a_row_ = now - late < row_ends() && in_a_row_ > 0 ? in_a_row_ + 1 : 1;
    last_stall_ = late;
    if (late >= limits_.row) watches_since_ = now;
    opens_at_ = now + limits_.clean;
    return late;
}

}  // namespace inquest

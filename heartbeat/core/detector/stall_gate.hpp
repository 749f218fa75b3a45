// Local health: a node that woke late has missed evidence, and abstains for a while.
//
// On a shared machine almost every false alarm comes from the observer's own stalls (Lifeguard,
// arXiv 1707.00788, cuts them fifty-fold with local health alone). A stall is seen as the
// difference between the deadline that the core had asked for and the instant at which it woke.
#pragma once

#include "heartbeat/base/time.hpp"

namespace inquest {

class StallGate {
 public:
    struct Limits {
        Duration stall;  ///< waking later than this is a stall
        Duration clean;  ///< testify nothing for this long afterwards
        Duration row;    ///< a stall within this time of the last one's end counts as one in a row
    };
    explicit StallGate(Limits limits) : limits_(limits) {}

    /// New limits apply from the next stall on. A current one keeps its end.
    void update_from(Limits limits) { limits_ = limits; }

    /// The node woke at `now` for `deadline`. Returns the stall's length, or zero.
    Duration woke(Instant now, Instant deadline);

    bool is_stalled(Instant now) const { return now < opens_at_; }
    Instant opens_at() const { return opens_at_; }
    Duration last_stall() const { return last_stall_; }
    /// The end of the last stall that lasted for `row`. No later one can have hidden a peer that
    /// sends for much longer than that, since the node has drained its sockets after each.
    Instant watches_since() const { return watches_since_; }
    /// Three stalls in a row: this node testifies only to a long silence, which the administrator
    /// should know.
    bool cannot_testify() const { return in_a_row_ >= 3; }
    /// When the series of stalls is over, unless another one follows.
    Instant row_ends() const { return after(opens_at_, limits_.row); }

 private:
    Limits limits_;
    Instant opens_at_{};
    Instant watches_since_{};
    Duration last_stall_{};
    int in_a_row_ = 0;
};

}  // namespace inquest

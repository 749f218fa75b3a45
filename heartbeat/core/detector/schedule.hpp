// When this node sends its beats. Time is cut into slots, one path a slot, so with p paths at
// interval T a peer gets a beat every T/p. A beat's sequence is its slot's number. After a stall
// only the slots of the last interval are sent late. Jitter keeps the nodes of a cluster from
// synchronising.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/random.hpp"
#include "heartbeat/base/time.hpp"

#include <cstddef>

namespace inquest {

class Schedule {
 public:
    struct Slot {
        PathId path;
        Sequence sequence;
    };

    /// Pre: interval > 0, paths > 0.
    Schedule(Duration interval, std::size_t paths, Instant start, std::uint64_t seed);

    Instant due() const { return due_; }
    /// The slot that is due; the one after it becomes the next. Pre: now >= due().
    Slot take(Instant now);
    /// The next slot although it is not due yet: for a goodbye that cannot wait.
    Slot hurry();

    /// Sets another interval or number of paths. The sequence numbers continue, so they rise on
    /// every path. The gap to the next beat is no longer than under the old or the new settings.
    /// Pre: interval > 0, paths > 0.
    void update_from(Duration interval, std::size_t paths, Instant now);

    Duration slot() const { return slot_; }

 private:
    Slot next_slot();
    Instant start_of(std::uint64_t number) const;

    Duration slot_;
    std::size_t paths_;
    Instant start_;  ///< of the slot with the number `first_`
    Random random_;
    std::uint64_t first_ = 0;
    std::uint64_t next_ = 0;
    Instant due_;
};

}  // namespace inquest

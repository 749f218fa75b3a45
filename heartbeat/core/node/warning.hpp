// When a node believes what is said to it over a disk: that it is condemned.
//
// The word lies there until somebody takes it away, so one look proves little: a node that was
// missed for a moment is heard again, acquitted, and still reads the word for an instant. It counts
// once it has stood for longer than that takes. It can only make a node stop earlier than the end
// of its lease would: a proof of anything it is to nobody.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstdint>

namespace inquest {

class Warning {
 public:
    /// The word was read, now. True where it has to be believed from now on, once for each
    /// condemnation. `patience`: how long it must stand.
    bool on_seen(std::uint64_t condemnation, Instant now, Duration patience) {
        if (condemnation != condemnation_) since_ = now;
        condemnation_ = condemnation;
        if (condemnation == believed_ || now - since_ < patience) return false;
        believed_ = condemnation;
        return true;
    }

 private:
    std::uint64_t condemnation_ = 0;
    std::uint64_t believed_ = 0;
    Instant since_{};
};

}  // namespace inquest

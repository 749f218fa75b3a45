// Feeds a watchdog whose driver blocks, so that the deciding thread never waits for it.
//
// At most one feed is under way: core/settings/watchdog_timing.hpp allows for one late feed, and no
// more.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/base/time.hpp"

#include <memory>

namespace inquest::watchdog {

class Feeder {
 public:
    /// Starts the thread, which feeds a duplicate of `fd`.
    [[nodiscard]] static Result<Feeder> start(int fd);
    ~Feeder();
    Feeder(Feeder&&) = default;
    Feeder& operator=(Feeder&&) = delete;

    /// Begins a feed, and returns the errno of the previous one, or 0. While the previous one is
    /// still under way, it drops the new one and returns EBUSY.
    int feed();
    /// Waits for the feed that is under way, which would undo a magic close. False: it goes on.
    bool settle(Duration limit) const;

 private:
    struct Shared;
    explicit Feeder(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}

    std::shared_ptr<Shared> shared_;
};

}  // namespace inquest::watchdog

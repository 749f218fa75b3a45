// A wait that a person looks on: it says for what, it says so again when that changes, and it ends.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <chrono>
#include <string>

namespace inquest::cli {

class Waiting {
 public:
    /// `timeout` as typed, such as "30s"; what cannot be read was refused before.
    explicit Waiting(const std::string& timeout);

    /// Prints `blocker` once it has lasted a second, and waits up to 100 ms. False when the
    /// deadline has passed.
    bool goes_on(const std::string& blocker);

    /// A new step begins, whose answer may come at once: the pauses are short again.
    void begin_step();
    /// The whole timeout begins again, because the awaited work makes progress.
    void renew();
    /// Moves the deadline, for time that does not count.
    void extend(Duration time) { deadline_ += time; }

    /// The moment after the deadline, for an answer that comes at it: waits 100 ms. False when that
    /// has passed as well.
    bool lingers() const;

    /// The refusal at the deadline: what was not done, and what it waited for.
    wire::ErrorReply ended(const std::string& what, const std::string& next, wire::Exit exit) const;

    Duration left() const;

 private:
    std::chrono::steady_clock::time_point deadline_;
    Duration timeout_;
    std::string blocker_;
    std::string shown_;
    std::chrono::steady_clock::time_point since_;  ///< of `blocker_`
    std::chrono::steady_clock::time_point unshown_since_;
    std::chrono::steady_clock::time_point shown_at_;
    std::chrono::steady_clock::time_point step_began_ = std::chrono::steady_clock::now();
};

/// The refusal of a wait that has ended; `why` of the complaint is what it waited for.
wire::ErrorReply too_late(const wire::ErrorMessage& complaint, Duration timeout, wire::Exit exit);

}  // namespace inquest::cli
